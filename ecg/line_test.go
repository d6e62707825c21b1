package ecg_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

// eventful returns two minutes of signal with small beats for the search-back, clipping, saturation,
// a flat line, a signal that shrinks until the levels restart, and at last a count beyond the rails.
func eventful(hz int64, seed uint64) []int32 {
	x := samples(hz, 120, synth.PVC, seed)
	change := func(fromMS, toMS int64, f func(int32) int32) {
		for i := fromMS * hz / 1000; i < toMS*hz/1000; i++ {
			x[i] = f(x[i])
		}
	}
	for _, ms := range []int64{10_000, 14_300, 18_600} {
		change(ms, ms+900, func(c int32) int32 { return c * 2 / 5 })
	}
	change(25_000, 30_000, func(c int32) int32 { return min(c+synth.RailUV-500, synth.RailUV) })
	change(35_000, 36_500, func(int32) int32 { return -synth.RailUV })
	change(50_000, 55_500, func(int32) int32 { return 7 })
	change(70_300, 95_000, func(c int32) int32 { return c / 6 })
	change(105_000, 105_030, func(int32) int32 { return 2 * synth.RailUV })
	change(105_030, 107_000, func(c int32) int32 { return c + synth.RailUV })
	return x
}

// callsOf returns the calls that a line makes for samples in blocks of the given sizes. Each notes a
// digest of the samples before it.
func callsOf(t *testing.T, cfg ecg.Config, x []int32, size func() int) (calls []string) {
	t.Helper()
	line, err := ecg.NewLine(cfg, 1e15)
	must.OK(t, err)
	digest := int64(0)
	note := func(what ...any) error { calls = append(calls, fmt.Sprint(digest, what)); return nil }
	sink := ecg.Sink{
		Samples: func(at []int64, microvolts []int32) {
			for i, uv := range microvolts {
				digest = 31*digest + at[i] + int64(uv)
			}
		},
		Beat:   func(p ecg.Peak, b ecg.Beat) error { return note(p, b) },
		Second: func(at int64) error { return note(at) },
	}
	for _, part := range [][]int32{x[:len(x)/20+1], x} {
		for len(part) > 0 {
			n := min(size(), len(part))
			must.OK(t, line.PutAll(part[:n], sink))
			part = part[n:]
		}
		must.OK(t, line.Gap(3, sink))
	}
	return calls
}

func TestBlocksChangeNeitherBeatsNorWhenTheyAreReported(t *testing.T) {
	level.SkipIfQuick(t)
	random := rand.New(rand.NewPCG(1, 2))
	for i, hz := range []int64{100, 130, 360, 1024} {
		for _, tuning := range []ecg.Tuning{ecg.DefaultTuning(), {LowPassMS: 5, HighPassMS: 300, IntegrateMS: 50, FiducialMS: 20}} {
			cfg, x := patch(hz, tuning), eventful(hz, uint64(i))
			want := callsOf(t, cfg, x, func() int { return 1 })
			must.Equal(t, callsOf(t, cfg, x, func() int { return len(x) }), want)
			must.Equal(t, callsOf(t, cfg, x, func() int { return random.IntN(100) }), want)
		}
	}
}

func TestBlocksChangeNoRestartAfterSaturation(t *testing.T) {
	const hz = 130
	cfg := patch(hz, ecg.DefaultTuning())
	for end := 2 * hz; end < 3*hz; end += 3 { // so that some beat comes just as the filters have settled
		x := samples(hz, 9, synth.Sinus, 1)
		copy(x[hz:], slices.Repeat([]int32{synth.RailUV}, end-hz))
		must.Equal(t, callsOf(t, cfg, x, func() int { return len(x) }), callsOf(t, cfg, x, func() int { return 1 }))
	}
}

func TestTheDetectorTakesASecondInAFewRuns(t *testing.T) {
	const hz, seconds = 360, 60
	d, runs := newDetector(t, patch(hz, ecg.DefaultTuning())), 0
	for x := samples(hz, seconds, synth.Sinus, 1); len(x) > 0; runs++ {
		n, _ := d.PutSome(x, nil)
		x = x[n:]
	}
	if runs > 12*seconds {
		t.Errorf("%d runs in %d s, want at most 12 a second", runs, seconds)
	}
}

func TestTheDetectorTakesNothingFromAnEmptyBlock(t *testing.T) {
	n, _ := newDetector(t, patch(130, ecg.DefaultTuning())).PutSome(make([]int32, 0, 4), nil)
	must.Equal(t, n, 0)
}

func TestSamplesHaveTheirRoundedTimes(t *testing.T) {
	for _, rate := range []int64{100_001, 128_000, 333_333, 360_000, 999_999, 1_024_000, 2_047_999} {
		line, err := ecg.NewLine(ecg.Config{RateMilliHz: rate, NanovoltPerCount: 1000}, 5)
		must.OK(t, err)
		var got, want []int64
		sink := ecg.Sink{Samples: func(at []int64, _ []int32) { got = append(got, at...) }}
		const skipped, n = 1 << 30, 8000
		must.OK(t, line.Gap(skipped, sink))
		must.OK(t, line.PutAll(make([]int32, n), sink))
		must.OK(t, line.End(sink))
		factor := (rate + 2) / ecg.DetectorRate(rate)
		for i := int64(0); i < n; i += factor {
			want = append(want, 5+(ecg.SampleTime(skipped+i, rate)+500)/1000)
		}
		must.Equal(t, slices.Equal(got, want), true)
	}
}
