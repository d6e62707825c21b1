package ecg_test

import (
	"math"
	"slices"
	"testing"

	"statnet/ecg"
	"statnet/ecg/score"
	"statnet/ecg/wfdb"
	"statnet/test/ecgtest"
	"statnet/test/level"
	"statnet/test/must"
)

// trace is a signal at 250 Hz, in microvolts.
type trace []int32

// newTrace returns a baseline whose slow ripple keeps it from being dead.
func newTrace(seconds int, ripple float64) trace {
	x := make(trace, 250*seconds)
	for i := range x {
		x[i] = int32(ripple * math.Sin(float64(i)/30))
	}
	return x
}

// waves adds a bell of the given width and height every 0.8 s in [from, to) and returns their samples.
func (x trace) waves(from, to, sigmaMS, microvolts float64) (at []int64) {
	for centre := int(250 * from); centre < int(250*to); centre += 200 {
		for j := -75; j <= 75; j++ {
			x[centre+j] += int32(microvolts * math.Exp(-float64(16*j*j)/(2*sigmaMS*sigmaMS)))
		}
		at = append(at, int64(centre))
	}
	return at
}

// found returns the samples of the peaks from a second on.
func (x trace) found(t *testing.T, from int64) (at []int64) {
	for _, p := range peaksOf(t, patch(250, ecg.DefaultTuning()), x) {
		if p.Index >= 250*from {
			at = append(at, p.Index)
		}
	}
	return at
}

func near(got, want []int64) bool {
	return slices.EqualFunc(got, want, func(a, b int64) bool { return a-b <= 3 && b-a <= 3 })
}

func TestTheFirstBeatAfterStillnessIsFound(t *testing.T) {
	level.SkipIfQuick(t)
	for _, ripple := range []float64{0, 10} {
		for again := 28.0; again < 33; again += 0.13 { // every place within a second, on both sides of the lead-off
			x := newTrace(45, ripple)
			want := slices.Concat(x.waves(0.5, 20, 10, 1500), x.waves(again, 44, 10, 1500))
			if got := x.found(t, 0); !near(got, want) {
				t.Errorf("ripple of %g uV, beats again at %.2f s: found %v, want %v", ripple, again, got[25:], want[25:])
			}
		}
	}
}

func TestSmallWavesAfterLargeBeats(t *testing.T) {
	for _, tt := range []struct {
		name               string
		sigmaMS, microvolt float64
		from               int64 // s
		beats              bool
	}{
		{"P waves are no beats", 25, 150, 21, false},
		{"narrow complexes as small are", 8, 100, 35, true},
		{"wide ones of 0.5 mV are", 40, 500, 35, true},
		{"after three minutes any wave may be", 25, 150, 210, true},
	} {
		x := newTrace(int(tt.from)+61, 10)
		x.waves(0.5, 20, 10, 2500)
		want := slices.DeleteFunc(x.waves(20.5, float64(tt.from)+60, tt.sigmaMS, tt.microvolt), func(at int64) bool { return !tt.beats || at < 250*tt.from })
		if got := x.found(t, tt.from); !near(got, want) {
			t.Errorf("%s: found %d, want %d", tt.name, len(got), len(want))
		}
	}
}

func TestBeatsOfRecordsWithStillness(t *testing.T) {
	for _, tt := range []struct {
		name     string
		from, to float64 // the beats at both ends, s
		most     int     // beats between them
	}{
		{"pause8", 150.7, 158.7, 0}, {"pause15", 150.7, 165.7, 0}, {"pause40", 150.7, 190.7, 0}, {"standstill25", 150.7, 175.7, 0},
		{"asystole607", 213.1, 294, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := real{}
			var err error
			if r.rec, err = wfdb.Open(ecgtest.Case(t, tt.name)); err == nil {
				err = r.hear(ecg.DefaultTuning())
			}
			must.OK(t, err)
			index := func(s float64) int {
				return slices.IndexFunc(r.beats, func(b ecg.Beat) bool { return math.Abs(float64(b.At)/1e6-s) < 0.15 })
			}
			if from, to := index(tt.from), index(tt.to); from < 0 || to < 0 || to-from-1 > tt.most {
				t.Errorf("%s: the beats at %g and %g s have the numbers %d and %d, want at most %d between", tt.name, tt.from, tt.to, from, to, tt.most)
			}
			if tt.name == "pause8" && r.beats[index(tt.to)].Flags&ecg.Quality != 0 {
				t.Error("pause8: the beat after the pause is marked as of bad quality, so the pause is not counted")
			}
		})
	}
}

// The monitor of q1804 overloads every few seconds, and shows the heart for a third of the time.
func TestOverloadsMakeNeitherRateNorPauses(t *testing.T) {
	r, err := listen(ecgtest.Case(t, "q1804"), ecg.DefaultTuning())
	must.OK(t, err)
	intervals := slices.DeleteFunc(slices.Clone(r.beats), func(b ecg.Beat) bool { return b.Flags&ecg.First != 0 })
	invented, _ := r.pauses()
	if rate := 60 * float64(len(intervals)) / float64(len(r.seconds)); math.Abs(rate-52) > 1 || invented > 0 || len(r.seconds) < 150 {
		t.Errorf("%.1f /min in %d observed s, %d pauses; want 52 /min in 150 s or more, and no pause", rate, len(r.seconds), invented)
	}
}

func TestOnlyAFlatTopIsAnOverload(t *testing.T) {
	for _, tt := range []struct {
		name  string
		fall  int32 // uV a sample
		most  int   // intervals lost
		least int
	}{{"flat", 0, 6, 3}, {"falling like a ventricular beat", 40, 0, 0}} {
		x := newTrace(60, 10)
		x.waves(0.5, 59, 10, 500)
		for j := range int32(40) {
			x[5040+j] += min(800*j, 2400, 400*(39-j)) - tt.fall*min(j, 39-j)
		}
		lost := -1 // the first beat has none
		for _, p := range peaksOf(t, patch(250, ecg.DefaultTuning()), x) {
			if p.Flags&ecg.First != 0 {
				lost++
			}
		}
		if lost < tt.least || lost > tt.most {
			t.Errorf("%s: %d beats without an interval, want %d to %d", tt.name, lost, tt.least, tt.most)
		}
	}
	for _, r := range slices.Concat(records(t, 360), records(t, 130)) {
		if n := len(slices.DeleteFunc(slices.Clone(r.beats), func(b ecg.Beat) bool { return b.Flags&ecg.First == 0 })); n > 4 {
			t.Errorf("%s: %d beats without an interval, want at most 4", r.rec.Name, n)
		}
	}
}

// The Creighton records label the beats of the fast, wide rhythms that precede fibrillation.
func TestGatesOnFastWideRhythms(t *testing.T) {
	paths := ecgtest.Records(t, "events/cudb")
	g := score.Pool(all(t, len(paths), func(i int) (score.View, error) {
		r, err := listen(paths[i], ecg.DefaultTuning())
		if err != nil {
			return score.View{}, err
		}
		return r.scored().Full, nil
	}))
	gate(t, "Se %", 100*float64(g.Se), 97.5, true)
	gate(t, "F1 %", 100*float64(g.F1), 97.1, true)
}
