package demo

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg/synth"
	"statnet/internal/cli"
	"statnet/lab/cheat"
	"statnet/roles/node"
	"statnet/roles/node/quorum"
	"statnet/roles/operator/fleet"
	"statnet/roles/operator/provision"
	"statnet/stat"
)

// The tour is what the demo shows without flags: five scenes on one screen.
//
//	start ─▶ 1 variance ─┬─▶ 2 arrhythmia ─▶ 3 refusal ─┬─▶ 4 false sum ─▶ stop ─▶ 5 receipt
//	                     └─▶ gw-1 restarts as a cheater ─┘
//
// A scene runs a real command and quotes lines of its output. If the command
// does not end as the scene's heading claims, the tour fails.

// Proofs take nearly all of the tour's time, and each patient costs one for
// every epoch. Two patients on each gateway still leave the minimum cohort of
// three when one gateway is excluded.
const (
	tourPatients = 6
	tourHistory  = 10 * time.Minute // includes the run of [synth.VT]
	tourPatient  = "p-0003"         // of gw-2, which stays up while gw-1 restarts
	tourCheat    = "gw-1=value"
	tourReceipt  = "r.tar"
)

// The queries of the tour.
var (
	varianceQuery = []string{"query", "--stat", "variance", "--window", "24h"}
	patientQuery  = []string{"query", "--stat", "trend", "--patient", tourPatient, "--window", "24h", "--ecg"}
)

// tourPlan returns the tour's cluster. One patient has a run of ventricular
// tachycardia, and a second querier may query the cohort but no named patient.
func tourPlan(now time.Time) Plan {
	p := Synthetic(tourHistory, false, now).withRhythms(map[string]synth.Rhythm{tourPatient: synth.VT})
	p.Spec.Patients, p.Commitments = tourPatients, tourPatients*int(tourHistory/grain)
	p.Spec.Queriers = []string{provision.DefaultQuerier, secondQuerier}
	p.Spec.Policy = func(c *config.Cluster) []config.Rule {
		cohortOnly := provision.DefaultPolicy(c)[0]
		cohortOnly.Querier, cohortOnly.Patients = secondQuerier, nil
		return append(withECG(c), cohortOnly)
	}
	return p
}

// tour is one run of the tour on a started cluster.
type tour struct {
	*Demo
	fleet   *fleet.Fleet
	written *provision.Written
}

// introduceTour prints the lines that the user reads while the cluster starts.
// They replace the progress lines.
func (d *Demo) introduceTour() {
	s := d.Plan.Spec
	fmt.Fprintf(d.Out, "Starting %d gateways, %d servers and %d verifiers as processes on this computer.\n", s.Gateways, s.Servers, s.Verifiers)
	fmt.Fprintf(d.Out, "The %d patients are synthetic, with %.0f minutes of ECG each.\n", s.Patients, d.Plan.To.Sub(d.Plan.From).Minutes())
	fmt.Fprintln(d.Out, "The proofs use INSECURE TEST KEYS, with which this computer could forge them.")
	d.Progress = func(string, ...any) {}
}

// runTour shows the tour on the started cluster.
func (d *Demo) runTour(ctx context.Context, f *fleet.Fleet, written *provision.Written) (cli.Code, error) {
	err := (&tour{d, f, written}).showScenes(ctx)
	switch {
	case err == nil:
		return cli.OK, nil
	case ctx.Err() != nil:
		return cli.Interrupted, ctx.Err()
	}
	return cli.Unexpected, &cli.Error{Code: cli.Unexpected, What: "demo: a step did not end as it should", Cause: strings.TrimSpace(err.Error()),
		Next: "statnet demo --cheat " + tourCheat + " --keep DIR, then read DIR/logs", Err: err}
}

// showScenes shows the scenes in order. It stops the cluster before the last one.
func (t *tour) showScenes(ctx context.Context) error {
	c, err := cheat.Parse(tourCheat, t.Plan.nodeIDs(t.Plan.Spec.Verifiers))
	if err != nil {
		return err
	}
	if err := t.showVariance(ctx); err != nil {
		return err
	}
	both, bothCtx := errgroup.WithContext(ctx)
	both.Go(func() error { return t.restartAsCheater(bothCtx, c) })
	both.Go(func() error {
		id, err := t.showArrhythmia(bothCtx)
		if err != nil {
			return err
		}
		return t.showRefusal(bothCtx, id)
	})
	if err := both.Wait(); err != nil {
		return err
	}
	if err := t.showFalseSum(ctx, &trial{Cheat: c}); err != nil {
		return err
	}
	if err := t.showReceipt(ctx); err != nil {
		return err
	}
	fmt.Fprintln(t.Out, "\nNext, start a ward that stays: statnet up --synthetic --dir ward")
	return nil
}

// acceptedRow labels the variance of the accepted intervals, which the last scene finds in the receipt.
const acceptedRow = "Without irregular beats"

func (t *tour) showVariance(ctx context.Context) error {
	t.heading("1. A doctor queries the ward. Only the total is decrypted.")
	out, err := t.command(ctx, provision.DefaultQuerier, cli.OK, varianceQuery...)
	if err != nil {
		return err
	}
	return t.quoteRows(out.text, "All intervals", acceptedRow, "Mean heart rate", "Irregular or disturbed", "gateways", "verified")
}

// showArrhythmia returns the ID of its query.
func (t *tour) showArrhythmia(ctx context.Context) (id record.Hash, err error) {
	t.heading("2. The doctor looks at a patient. The ECG is encrypted to the doctor alone.")
	out, err := t.command(ctx, provision.DefaultQuerier, cli.OK, patientQuery...)
	if err != nil {
		return id, err
	}
	samples, err := out.tachycardiaOnset()
	if err != nil {
		return id, err
	}
	if err := t.quoteRows(out.text, "event"); err != nil {
		return id, err
	}
	t.print(drawTrace(samples, traceColumns, traceRows)...)
	return out.queryID()
}

// showRefusal repeats the doctor's query with the given ID as the second querier.
func (t *tour) showRefusal(ctx context.Context, id record.Hash) error {
	t.heading("3. A querier without the right to this patient is refused.")
	out, err := t.command(ctx, secondQuerier, cli.Refused, patientQuery...)
	if err != nil {
		return err
	}
	if err := t.quoteLines(out.errs, "cause:"); err != nil {
		return err
	}
	rule, err := submitUnchecked(ctx, t.written, id, secondQuerier)
	if err != nil {
		return err
	}
	t.print("A modified client sends it anyway, and the verifiers refuse it by rule " + rule + ".")
	return nil
}

// restartAsCheater replaces an honest node by its double, with the same files.
func (t *tour) restartAsCheater(ctx context.Context, c cheat.Cheat) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	t.fleet.Stop(c.Node)
	return t.fleet.Start(ctx, c.Node, "cheat", c.String(), "--config", nodeFile(t.written, c.Node))
}

// showFalseSum checks the result as --cheat does, for which it stops the cluster.
func (t *tour) showFalseSum(ctx context.Context, attack *trial) error {
	t.heading("4. Gateway " + attack.Node + " now adds 1 ms to its encrypted sum, and is excluded.")
	out, err := t.command(ctx, provision.DefaultQuerier, attack.Kind.Code, slices.Concat(varianceQuery, []string{"--receipt", tourReceipt, "--with-key"})...)
	if err != nil {
		return err
	}
	l, err := readLedger(ctx, t.written, attack)
	if err != nil {
		return fmt.Errorf("read the ledger: %w", err)
	}
	t.stop(t.fleet)
	right, err := compareWithStores(t.written, l, out.fields)
	if err != nil {
		return fmt.Errorf("read the gateways' stores: %w", err)
	}
	if err := attack.checkOutcome(l, attack.Kind.Code, right); err != nil {
		return err
	}
	return t.quoteRows(out.text, acceptedRow, "gateways", "excluded")
}

// beyondTheLine matches the parts of an audited result that do not fit on its line: the figures of all
// intervals, the cohort and the window.
var beyondTheLine = regexp.MustCompile(`\w+ of all intervals is [^,]+, |, for cohort .*`)

func (t *tour) showReceipt(ctx context.Context) error {
	t.heading("5. Every node has stopped. The receipt yields that figure again, offline.")
	out, err := t.command(ctx, provision.DefaultQuerier, cli.OK, "ledger", "verify", tourReceipt)
	if err != nil {
		return err
	}
	text := beyondTheLine.ReplaceAllString(out.text, "")
	return t.quoteLines(text, "ok  proofs", "ok  epochs: all", "ok  result")
}

// submitUnchecked signs a query of the ledger as another querier and submits
// it. `statnet query` would not send it, because it applies the policy first.
// submitUnchecked returns the policy rule by which the verifiers refuse the
// query, such as "P2", and an error for any other outcome.
func submitUnchecked(ctx context.Context, written *provision.Written, id record.Hash, querier string) (rule string, err error) {
	err = followLedger(ctx, written, querier, func(ctx context.Context, n *node.Node, f *chain.Follower) error {
		var q record.Query
		err := f.Until(ctx, func(s *fsm.State) bool {
			logged, ok := s.Query(id)
			if ok {
				q = *logged.Record
				s.SetSubject(n.Config.Path(), &q)
			}
			return ok
		})
		if err != nil {
			return fmt.Errorf("find query %x on the ledger: %w", id[:8], err)
		}
		leaf, err := record.Seal(n.Origin, n.Key, &q)
		if err != nil {
			return fmt.Errorf("sign the query: %w", err)
		}
		_, err = n.Verifiers.Submit(ctx, leaf)
		if err == nil {
			return fmt.Errorf("the verifiers accepted the query of %s", querier)
		}
		refusal, ok := quorum.Refusal(err)
		if !ok || refusal.Code != fsm.PolicyRule {
			return fmt.Errorf("submit the query of %s: want a refusal by the policy, got: %w", querier, err)
		}
		_, reason, _ := strings.Cut(refusal.Text, fsm.PolicyRefusalPrefix)
		rule, _, _ = strings.Cut(reason, ":")
		return nil
	})
	return rule, err
}

// Size of the ECG trace: about one character for every 80 ms.
const (
	traceLength  = 6 * time.Second
	traceColumns = 75
	traceRows    = 3
)

// samplesAround returns that length of the strip that holds the instant, with
// the instant as near to the middle as the strip allows. It returns nil if no
// strip holds the instant.
func samplesAround(strips []stat.ECG, at time.Time, length time.Duration) []int32 {
	for _, s := range strips {
		i := int(at.Sub(s.From).Seconds() * s.RateHz)
		if at.Before(s.From) || i >= len(s.Microvolts) {
			continue
		}
		n := min(int(length.Seconds()*s.RateHz), len(s.Microvolts))
		first := min(max(i-n/2, 0), len(s.Microvolts)-n)
		return s.Microvolts[first : first+n]
	}
	return nil
}

// A Braille pattern is a character of two by four dots, each of which adds one
// bit to the blank pattern (Unicode, block U+2800).
const blankBraille = '\u2800'

var brailleDots = [4][2]rune{{0x01, 0x08}, {0x02, 0x10}, {0x04, 0x20}, {0x40, 0x80}}

// drawTrace draws samples, which must not be empty, as lines of Braille
// patterns. A column of dots spans the range of its samples and the first
// sample of the next column, so that the trace is unbroken and keeps every peak.
func drawTrace(samples []int32, columns, rows int) []string {
	cells := make([][]rune, rows)
	for i := range cells {
		cells[i] = slices.Repeat([]rune{blankBraille}, columns)
	}
	width, height := 2*columns, 4*rows
	top, bottom := int64(slices.Max(samples)), int64(slices.Min(samples))
	dotRow := func(v int32) int { return int((top - int64(v)) * int64(height) / (top - bottom + 1)) }
	for x := range width {
		part := samples[x*len(samples)/width : min((x+1)*len(samples)/width+1, len(samples))]
		for y := dotRow(slices.Max(part)); y <= dotRow(slices.Min(part)); y++ {
			cells[y/4][x/2] |= brailleDots[y%4][x%2]
		}
	}
	lines := make([]string, rows)
	for i, row := range cells {
		lines[i] = string(row)
	}
	return lines
}
