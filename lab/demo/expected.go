package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"statnet/internal/cli"
	"statnet/roles/operator/provision"
)

// Relative tolerances between the result and the simulation, for the mean RR
// interval and for the number of intervals. QRS detectors need a few seconds to
// settle, and the gateway's clock decides which beats fall inside the window.
const (
	meanTolerance  = 0.001
	countTolerance = 0.02
)

// queryAndCompare runs the query and compares the result with the simulation's
// ground truth.
func (d *Demo) queryAndCompare(ctx context.Context, written *provision.Written) (cli.Code, error) {
	fields, code, err := d.queryWithCopy(ctx, written)
	if err != nil || fields == nil {
		return code, err
	}
	var a resultSums
	if err := json.Unmarshal(fields["sums"], &a); err != nil {
		return cli.Unexpected, fmt.Errorf("read the copy of the result: %w", err)
	}
	want, n := d.groundTruth()
	return code, d.checkAgainstTruth(a, want, n)
}

// resultSums holds the fields of "sums" in statnet.query.v1 that are compared.
type resultSums struct {
	Count json.RawMessage `json:"count"` // a number, or "<K"
	Sum   json.RawMessage `json:"sum"`
}

// mean returns the mean RR interval in ms and the number of intervals. ok is
// false if the query did not release their sum.
func (a resultSums) mean() (ms float64, n int64, ok bool) {
	var sum int64
	if json.Unmarshal(a.Count, &n) != nil || json.Unmarshal(a.Sum, &sum) != nil || n == 0 {
		return 0, 0, false
	}
	return float64(sum) / float64(n), n, true
}

// checkAgainstTruth returns an error if a deviates too far from n intervals
// with a mean of want ms.
func (d *Demo) checkAgainstTruth(a resultSums, want float64, n int64) error {
	frames, broken := d.Radio.frameCounts()
	d.Progress("simulated: %d RR intervals, mean %.3f ms, in %d frames with %s", n, want, frames, cli.Count(broken, "interruption"))
	got, m, ok := a.mean()
	if !ok {
		d.Progress("this query releases no sum of RR intervals to compare; use --stat mean")
		return nil
	}
	off, missing := math.Abs(got-want)/want, math.Abs(float64(n-m))/float64(n)
	d.Progress("result:    %d RR intervals, mean %.3f ms, %.4f %% off", m, got, 100*off)
	if off <= meanTolerance && missing <= countTolerance {
		return nil
	}
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --radio: the result differs from the simulation: its mean RR interval is %.3f %% off, its number of intervals %.1f %%", 100*off, 100*missing),
		Cause: fmt.Sprintf("the tolerances are %.1f %% and %.0f %%, so beats were lost or falsely detected", 100*meanTolerance, 100*countTolerance),
		Next:  "statnet demo --radio --keep DIR, then read DIR/logs"}
}

// groundTruth returns the mean in ms and the number of the RR intervals that
// the queried patients' patches transmitted in the window.
func (d *Demo) groundTruth() (mean float64, n int64) {
	sum := int64(0)
	for patient, p := range d.Radio.patches {
		if d.Patient != "" && d.Patient != patient {
			continue
		}
		rr, _ := p.SentIntervals(d.Plan.From, d.Plan.To)
		for _, ns := range rr {
			sum += ns
		}
		n += int64(len(rr))
	}
	return float64(sum) / float64(n) / 1e6, n
}
