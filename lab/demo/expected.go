package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"statnet/internal/cli"
	"statnet/internal/provision"
)

// How far the answer may be from the simulated hearts, as a part of them: their
// mean RR interval, and how many there were. Detectors need some seconds at the
// start, and the ends of a window are labelled by another clock.
const (
	mostOff     = 0.001
	mostMissing = 0.02
)

// askAndCompare asks, and compares the answer with what the simulated hearts did,
// which only the simulation knows.
func (d *Demo) askAndCompare(ctx context.Context, written *provision.Written) (cli.Code, error) {
	fields, code, err := d.askCopied(ctx, written)
	if err != nil || fields == nil {
		return code, err
	}
	var a answer
	if err := json.Unmarshal(fields["sums"], &a); err != nil {
		return cli.Unexpected, fmt.Errorf("read the answer's copy: %w", err)
	}
	want, n := d.expected()
	return code, d.judge(a, want, n)
}

// answer is the part of the sums of statnet.query.v1 that is compared.
type answer struct {
	Count json.RawMessage `json:"count"` // a number, or "<K"
	Sum   json.RawMessage `json:"sum"`
}

// mean is the mean RR interval in ms and the number of intervals; ok is false if
// the question did not open their sum.
func (a answer) mean() (ms float64, n int64, ok bool) {
	var sum int64
	if json.Unmarshal(a.Count, &n) != nil || json.Unmarshal(a.Sum, &sum) != nil || n == 0 {
		return 0, 0, false
	}
	return float64(sum) / float64(n), n, true
}

// judge fails if the answer is too far from hearts with n intervals of so many
// ms on average.
func (d *Demo) judge(a answer, want float64, n int64) error {
	frames, broken := d.Radio.sent()
	d.Progress("the simulated hearts: %d RR intervals, mean %.3f ms, in %d frames with %s", n, want, frames, cli.Count(broken, "interruption"))
	got, m, ok := a.mean()
	if !ok {
		d.Progress("this question opens no sum of RR intervals to compare; --stat mean does")
		return nil
	}
	off, missing := math.Abs(got-want)/want, math.Abs(float64(n-m))/float64(n)
	d.Progress("the answer:           %d RR intervals, mean %.3f ms, %.4f %% off", m, got, 100*off)
	if off <= mostOff && missing <= mostMissing {
		return nil
	}
	return &cli.Error{Code: cli.Unexpected, What: fmt.Sprintf("demo --radio: the answer is not what the simulated hearts did: its mean RR interval is %.3f %% off, its number of intervals %.1f %%", 100*off, 100*missing),
		Cause: fmt.Sprintf("more than %.1f %% and %.0f %% mean that heartbeats were lost or made up on the way", 100*mostOff, 100*mostMissing),
		Next:  "statnet demo --radio --keep DIR, then read DIR/logs"}
}

// expected is the mean of the intervals that the question's hearts had in the
// window while their patches were received, in ms, and their number.
func (d *Demo) expected() (mean float64, n int64) {
	sum := int64(0)
	for patient, p := range d.Radio.whose {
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
