package demo

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
)

// A second querier, who may query only cohorts, attempts a differencing attack:
//
//	all 9 patients  −  the 8 without p-0009  =  p-0009
//
// Disclosure control detects that the two results together would isolate p-0009
// and suppresses two more patients in the second, so that the difference covers
// three. The first querier's result plays no part in that: this querier may
// name every patient, so the result is individual-level data and enters no
// release history.

const (
	secondQuerier = "dr-b"
	target        = "p-0009"
	allBut        = "all-but-" + target
)

// addSecondQuerier adds a querier who may query the two cohorts but no named
// patient.
func addSecondQuerier(spec *provision.Spec) {
	spec.Queriers = []string{provision.DefaultQuerier, secondQuerier}
	spec.Adjust = func(c *config.Cluster, _ map[string]*config.Node) {
		all := c.Cohorts[0]
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: allBut, Patients: all.Patients[:len(all.Patients)-1]})
		rule := c.Policy[0]
		rule.Querier, rule.Cohorts, rule.Patients = secondQuerier, []string{all.ID, allBut}, nil
		c.Policy = append(c.Policy, rule)
	}
}

// cohortResult holds the fields that the demo reads of the second querier's
// results.
type cohortResult struct {
	Value    float64 `json:"value"`
	Patients int     `json:"patients"`
	LeftOut  *struct {
		Text string `json:"text"`
	} `json:"left_out"`
}

// runDifferencingAttack runs the second querier's two queries and reports what
// they reveal. Their outcome does not affect the demo's exit code.
func (d *Demo) runDifferencingAttack(ctx context.Context, written *provision.Written) {
	d.Progress("%s may query every patient by name, so disclosure control suppressed nothing in that result.", provision.DefaultQuerier)
	d.Progress("%s may query only cohorts, and tries to isolate %s by subtracting two results (a differencing attack):", secondQuerier, target)
	all := d.queryCohort(ctx, written, "all", provision.CohortAll)
	if all == nil {
		return
	}
	others := d.queryCohort(ctx, written, "all but "+target, allBut)
	if others == nil || others.LeftOut == nil {
		return
	}
	d.Progress("  %s", others.LeftOut.Text)
	d.Progress("  The results differ by %d patients together, so the attack does not isolate %s.", all.Patients-others.Patients, target)
}

// queryCohort runs one of the second querier's queries and prints its result or
// the cause of its failure, in which case it returns nil.
func (d *Demo) queryCohort(ctx context.Context, written *provision.Written, about, cohort string) *cohortResult {
	var out, errs bytes.Buffer
	own := *d
	own.Err = &errs
	code, err := own.runCommand(ctx, &out, "query", "--config", written.Of(config.RoleQuerier)[1].File, "--stat", "mean", "--signal", "hr", "--cohort", cohort,
		"--from", d.Plan.From.Format(time.RFC3339), "--to", d.Plan.To.Format(time.RFC3339), "--output", string(cli.JSON))
	var a cohortResult
	if err == nil && json.Unmarshal(out.Bytes(), &a) == nil {
		d.Progress("  %s: mean heart rate %.1f/min, %d patients", about, a.Value, a.Patients)
		return &a
	}
	why := code.String()
	for line := range strings.Lines(errs.String()) {
		if cause, ok := strings.CutPrefix(line, "cause: "); ok {
			why = strings.TrimSpace(cause)
		}
	}
	d.Progress("  %s: no result: %s", about, why)
	return nil
}
