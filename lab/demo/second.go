package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/provision"
)

// A second doctor may ask about groups only, and tries to learn about one patient by subtraction:
//
//	all 9 patients  −  the 8 without p-0009  =  p-0009
//
// Verifiers see that the two answers together would say so, and leave two more patients out of the
// second one: what is left by subtraction is about three. The first doctor's result plays no part
// in that: she may name every patient, so it is individual-level data and enters no release history.

const (
	secondDoctor = "dr-b"
	target       = "p-0009"
	allBut       = "all-but-" + target
)

// withSecond lets her ask about the two groups, and about nobody by name.
func withSecond(spec *provision.Spec) {
	spec.Queriers = []string{provision.DefaultQuerier, secondDoctor}
	spec.Adjust = func(c *config.Cluster, _ map[string]*config.Node) {
		all := c.Cohorts[0]
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: allBut, Patients: all.Patients[:len(all.Patients)-1]})
		rule := c.Policy[0]
		rule.Querier, rule.Cohorts, rule.Patients = secondDoctor, []string{all.ID, allBut}, nil
		c.Policy = append(c.Policy, rule)
	}
}

// heard is what the demonstration reads of an answer to her.
type heard struct {
	Value    float64 `json:"value"`
	Patients int     `json:"patients"`
	LeftOut  *struct {
		Text string `json:"text"`
	} `json:"left_out"`
}

// subtract has her ask her two questions, and says what she learns. Whatever becomes of them, the
// first doctor has her answer.
func (d *Demo) subtract(ctx context.Context, written *provision.Written) {
	d.Progress("%s may ask about every patient by name, so disclosure control suppresses nothing in her results.", provision.DefaultQuerier)
	d.Progress("%s may ask about groups only. To learn about %s she asks two questions, and subtracts:", secondDoctor, target)
	all := d.hear(ctx, written, "all", provision.CohortAll)
	if all == nil {
		return
	}
	others := d.hear(ctx, written, "all but "+target, allBut)
	if others == nil || others.LeftOut == nil {
		return
	}
	d.Progress("  %s", others.LeftOut.Text)
	d.Progress("  So the two differ by %d patients together, and %s is hidden among them.", all.Patients-others.Patients, target)
}

// hear asks one of her questions, and says what the answer is, or why there is none.
func (d *Demo) hear(ctx context.Context, written *provision.Written, about, cohort string) *heard {
	var out, errs bytes.Buffer
	own := *d
	own.Err = &errs
	code, err := own.run(ctx, &out, "query", "--config", written.Of(config.RoleQuerier)[1].File, "--stat", "mean", "--signal", "hr", "--cohort", cohort,
		"--from", d.Plan.From.Format(time.RFC3339), "--to", d.Plan.To.Format(time.RFC3339), "--output", string(cli.JSON))
	var a heard
	if err == nil && json.Unmarshal(out.Bytes(), &a) == nil {
		d.Progress("  about %s: heart rate %.1f, %d patients", about, a.Value, a.Patients)
		return &a
	}
	why := code.String()
	for line := range strings.Lines(errs.String()) {
		if cause, ok := strings.CutPrefix(line, "cause: "); ok {
			why = strings.TrimSpace(cause)
		}
	}
	d.Progress("  about %s: no answer: %s", about, why)
	return nil
}
