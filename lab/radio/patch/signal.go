package patch

import (
	"fmt"

	"statnet/ecg/synth"
	"statnet/ecg/wfdb"
)

// Signal is the ECG that a patch measures. One goroutine at a time uses it.
type Signal interface {
	// Next is the next sample in microvolts.
	Next() int32
	// Intervals returns the RR intervals that ended since the last call. A signal
	// that does not know its beats has none.
	Intervals() []Interval
}

// Interval is the time between two beats, nanoseconds.
type Interval struct {
	At int64 // R time of the second one, after sample 0
	RR int64
}

type synthetic struct {
	*synth.Generator
	last int64
}

// Synthetic is a heart in sinus rhythm; the same seed gives the same beats at
// every rate, those of package synth.
func Synthetic(rateMilliHz int64, seed uint64) (Signal, error) {
	g, err := synth.New(synth.Config{RateMilliHz: rateMilliHz, Seed: seed})
	if err != nil {
		return nil, err
	}
	return &synthetic{Generator: g}, nil
}

func (s *synthetic) Intervals() (rr []Interval) {
	for _, b := range s.Truth(nil) {
		if s.last != 0 {
			rr = append(rr, Interval{b.AtNs, b.AtNs - s.last})
		}
		s.last = b.AtNs
	}
	return rr
}

// detached hides the ECG of a heart that keeps beating.
type detached struct{ Signal }

func (d detached) Next() int32 {
	d.Signal.Next()
	return 0
}

type recorded struct {
	uv []int32
	at int
}

// Recorded plays signal 0 of a WFDB record in a loop and returns its rate.
func Recorded(path string) (s Signal, rateMilliHz int64, err error) {
	rec, err := wfdb.Open(path)
	if err != nil {
		return nil, 0, err
	}
	counts, err := rec.Counts(0)
	if err != nil {
		return nil, 0, err
	}
	sig := rec.Signals[0]
	perUV := sig.Gain / 1000
	if sig.Units == "uV" {
		perUV = sig.Gain
	}
	if len(counts) == 0 || perUV <= 0 {
		return nil, 0, fmt.Errorf("play record %s: %d samples at %g counts per uV", path, len(counts), perUV)
	}
	r := &recorded{uv: make([]int32, len(counts))}
	for i, c := range counts {
		if c != wfdb.Missing {
			r.uv[i] = int32(float64(int64(c)-int64(sig.Baseline)) / perUV)
		}
	}
	return r, rec.RateMilliHz, nil
}

func (r *recorded) Next() int32 {
	v := r.uv[r.at]
	r.at = (r.at + 1) % len(r.uv)
	return v
}

func (*recorded) Intervals() []Interval { return nil }
