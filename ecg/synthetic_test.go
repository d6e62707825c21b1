package ecg_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"statnet/ecg"
	"statnet/ecg/synth"
	"statnet/test/level"
	"statnet/test/must"
)

// rails of a synthetic patch, counts of 1 uV.
func patch(hz int64, t ecg.Tuning) ecg.Config {
	return ecg.Config{RateMilliHz: hz * 1000, NanovoltPerCount: 1000, RailLow: -synth.RailUV, RailHigh: synth.RailUV, Tuning: t}
}

// result holds the detection results for a synthetic record, and the ground truth.
type result struct {
	peaks   []ecg.Peak
	beats   []ecg.Beat
	seconds int
	truth   []synth.Beat
}

func detectSynth(t testing.TB, cfg ecg.Config, s synth.Config, seconds int64) result {
	t.Helper()
	s.RateMilliHz = cfg.RateMilliHz
	g, err := synth.New(s)
	must.OK(t, err)
	r := detectIn(t, cfg, seconds, g.Next)
	r.truth = g.Truth(nil)
	return r
}

// detectIn plays so many seconds of samples into a line.
func detectIn(t testing.TB, cfg ecg.Config, seconds int64, next func() int32) result {
	t.Helper()
	line, err := ecg.NewLine(cfg, 0)
	must.OK(t, err)
	var r result
	sink := ecg.Sink{
		Beat: func(p ecg.Peak, b ecg.Beat) error {
			r.peaks = append(r.peaks, p)
			r.beats = append(r.beats, b)
			return nil
		},
		Second: func(int64) error { r.seconds++; return nil },
	}
	for range seconds * cfg.RateMilliHz / 1000 {
		if x := next(); x == synth.Missing {
			err = line.Gap(1, sink)
		} else {
			err = line.Put(x, sink)
		}
		must.OK(t, err)
	}
	must.OK(t, line.End(sink))
	return r
}

// match pairs peaks with true beats within 100 ms; it returns for every peak the
// index of its beat or -1, the number of beats without a peak, and of peaks without a beat.
func (r result) match() (of []int, missed, extra int) {
	j, hit := 0, 0
	for _, b := range r.beats {
		us := b.At
		for j < len(r.truth) && r.truth[j].AtNs/1000 < us-100_000 {
			j++
		}
		if j < len(r.truth) && r.truth[j].AtNs/1000 <= us+100_000 {
			of = append(of, j)
			hit++
			j++
			continue
		}
		of = append(of, -1)
	}
	return of, len(r.truth) - hit, len(of) - hit
}

// meanRRError is the mean |RR error| in ms between neighbours, with the
// detector's full resolution.
func (r result) meanRRError(hz int64) float64 {
	of, _, _ := r.match()
	var sum float64
	n := 0
	for i := 1; i < len(of); i++ {
		if of[i] < 0 || of[i-1] < 0 || of[i] != of[i-1]+1 {
			continue
		}
		got := float64(r.peaks[i].Offset()-r.peaks[i-1].Offset()) / 1024 / float64(hz) * 1000
		want := float64(r.truth[of[i]].AtNs-r.truth[of[i]-1].AtNs) / 1e6
		sum += math.Abs(got - want)
		n++
	}
	return sum / float64(n)
}

// The gates for synthetic truth: every beat found, none invented, and intervals
// far better than the sampling step.
func TestSyntheticTruth(t *testing.T) {
	rates := []int64{125, 130, 200, 250, 360, 500, 512, 1000}
	if level.Quick() {
		rates = []int64{130, 250}
	}
	for _, hz := range rates {
		t.Run(fmt.Sprintf("%d Hz", hz), func(t *testing.T) {
			limit := 0.25
			if hz < 200 {
				limit = 0.30
			}
			r := detectSynth(t, patch(hz, ecg.DefaultTuning()), synth.Config{Seed: 1}, 300)
			_, missed, extra := r.match()
			if last := r.truth[len(r.truth)-1]; missed > 0 && last.AtNs > 299_800_000_000 {
				missed-- // its peak lies beyond the last sample
			}
			if missed != 0 || extra != 0 {
				t.Errorf("missed %d, invented %d of %d beats, want none", missed, extra, len(r.truth))
			}
			got := r.meanRRError(hz)
			three := detectSynth(t, patch(hz, with(func(t *ecg.Tuning) { t.FitMS = 1 })), synth.Config{Seed: 1}, 300).meanRRError(hz)
			t.Logf("mean RR error %.3f ms, with the narrowest parabola %.3f ms", got, three)
			if !(got <= limit) {
				t.Errorf("mean RR error = %.3f ms, want at most %.2f", got, limit)
			}
		})
	}
}

func with(change func(*ecg.Tuning)) ecg.Tuning {
	t := ecg.DefaultTuning()
	change(&t)
	return t
}

func TestRhythmsAreFollowed(t *testing.T) {
	level.SkipIfQuick(t)
	for _, rhythm := range []synth.Rhythm{synth.Sinus, synth.AF, synth.PVC, synth.Brady, synth.Tachy, synth.Pause} {
		r := detectSynth(t, patch(250, ecg.DefaultTuning()), synth.Config{Rhythm: rhythm, Seed: 2}, 300)
		_, missed, extra := r.match()
		if missed > 1 || extra > 0 {
			t.Errorf("%s: missed %d, invented %d of %d beats", rhythm, missed, extra, len(r.truth))
		}
	}
}

// From 15 beats a minute on, nothing is wrong with the signal: intervals of more
// than three seconds are pauses.
func TestSlowHeartsAreInGoodSignal(t *testing.T) {
	level.SkipIfQuick(t)
	for _, mean := range []float64{2700, 3500, 3700} {
		r := detectSynth(t, patch(250, ecg.DefaultTuning()), synth.Config{MeanMS: mean, Seed: 1}, 600)
		marked, pauses := 0, 0
		for _, b := range r.beats {
			if b.Flags&ecg.Quality != 0 {
				marked++
			}
			if b.RR > ecg.MaxRR {
				pauses++
			}
		}
		want := 0
		for i := 1; i < len(r.truth); i++ {
			if r.truth[i].AtNs-r.truth[i-1].AtNs > ecg.MaxRR*1_000_000 {
				want++
			}
		}
		_, missed, _ := r.match()
		if missed > 1 || len(r.beats) > len(r.truth) || marked > 0 || pauses < want-1 || pauses > want || r.seconds < 590 {
			t.Errorf("every %g ms: %d beats of %d, %d marked, %d pauses of %d, observed %d s", mean, len(r.beats), len(r.truth), marked, pauses, want, r.seconds)
		}
	}
}

// A lead that is flat, saturated or missing for ten seconds: no beat in it, no
// interval over it, and the seconds are not observed.
func TestNoBeatAndNoIntervalWithoutSignal(t *testing.T) {
	for _, rhythm := range []synth.Rhythm{synth.Flat, synth.Rail, synth.Drop} {
		t.Run(string(rhythm), func(t *testing.T) {
			r := detectSynth(t, patch(250, ecg.DefaultTuning()), synth.Config{Rhythm: rhythm, Seed: 3}, 300)
			firsts := 0
			for i, b := range r.beats {
				if s := b.At / 1_000_000 % 60; s >= 31 && s < 39 {
					t.Errorf("beat at %d us, where there is no signal", b.At)
				}
				if b.Flags&ecg.First != 0 {
					firsts++
				} else if off := b.At/60_000_000*60 + 35; i > 0 && r.beats[i-1].At < off*1e6 && b.At > off*1e6 {
					t.Errorf("interval of %d ms reaches over the lead-off at %d s", b.RR, off)
				}
			}
			if firsts != 6 {
				t.Errorf("%d stretches, want 6", firsts)
			}
			if _, missed, _ := r.match(); missed > 20 {
				t.Errorf("missed %d of %d beats, want at most four around each lead-off", missed, len(r.truth))
			}
			if r.seconds < 240 || r.seconds > 250 {
				t.Errorf("observed %d s, want about 250 of 300", r.seconds)
			}
		})
	}
}

// The noise of a lead that hangs in the air is soon no signal.
func TestNoiseIsNoHeart(t *testing.T) {
	for _, uv := range []float64{5, 15, 30} {
		rng := rand.New(rand.NewPCG(1, 1))
		r := detectIn(t, patch(250, ecg.DefaultTuning()), 600, func() int32 { return int32(uv * rng.NormFloat64()) })
		if r.seconds > 20 || len(r.beats) > 50 {
			t.Errorf("noise of %g uV: %d beats, and %d s observed of 600", uv, len(r.beats), r.seconds)
		}
	}
}

func TestHeartRateIsAbsentWithoutSignal(t *testing.T) {
	d := newDetector(t, patch(250, ecg.DefaultTuning()))
	if d.HasSignal() {
		t.Error("HasSignal before the first second, want false")
	}
	for i, v := range samples(250, 60, synth.Flat, 1) {
		d.Put(v, nil)
		if want := i < 30*250 || i >= 40*250; i%250 == 249 && (i < 29*250 || i > 32*250) && d.HasSignal() != want {
			t.Errorf("HasSignal after %d s = %v, want %v", i/250+1, d.HasSignal(), want)
		}
	}
}

// A patch whose baseline steps by up to twice a beat's height, between beats:
// no beat is missed, none is invented, and no interval moves.
func TestStepsOfTheBaselineAreNoBeats(t *testing.T) {
	for _, hz := range []int64{250, 360, 1000} {
		cfg := patch(hz, ecg.DefaultTuning())
		x := samples(hz, 120, synth.Sinus, 5)
		want := peaksOf(t, cfg, x)
		steps := 0
		for k := 12; k+1 < len(want); k += 7 {
			height := int32(400 * (k%5 + 1))
			if k%2 == 0 {
				height = -height
			}
			steps++
			for i := (want[k].Index + 2*want[k+1].Index) / 3; i < int64(len(x)); i++ {
				x[i] += height
			}
		}
		got := peaksOf(t, cfg, x)
		if len(got) != len(want) {
			t.Errorf("%d Hz: %d beats with %d steps of the baseline, want %d", hz, len(got), steps, len(want))
			continue
		}
		for i := range got {
			if got[i].Index != want[i].Index {
				t.Errorf("%d Hz: beat %d is at %d, without steps at %d", hz, i, got[i].Index, want[i].Index)
			}
		}
	}
}
