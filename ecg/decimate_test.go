package ecg_test

import (
	"math"
	"testing"

	"statnet/ecg"
	"statnet/ecg/synth"
	"statnet/test/must"
)

// TestHighRatesAgreeWith250Hz: the same heart gives the same beats, at the same times, whether or
// not its signal is decimated. Peaks are counted in samples of the source.
func TestHighRatesAgreeWith250Hz(t *testing.T) {
	heart := synth.Config{Seed: 7}
	want := detectSynth(t, patch(250, ecg.DefaultTuning()), heart, 30)
	for _, hz := range []int64{1001, 1024, 2000, 2048} {
		got := detectSynth(t, patch(hz, ecg.DefaultTuning()), heart, 30)
		if len(got.beats) != len(want.beats) || len(got.beats) < 25 || math.Abs(float64(got.seconds-want.seconds)) > 1 {
			t.Errorf("%d Hz: %d beats in %d s, want %d in %d s", hz, len(got.beats), got.seconds, len(want.beats), want.seconds)
			continue
		}
		worst := 0.0
		for i, b := range got.beats {
			worst = max(worst, math.Abs(float64(b.At-want.beats[i].At))/1000)
			if us := got.peaks[i].Offset() * 1_000_000 / 1024 / hz; math.Abs(float64(us-b.At)) > 2 || b.Flags != want.beats[i].Flags {
				t.Errorf("%d Hz, beat %d: peak at %d µs, flags %v; want %d µs, %v", hz, i, us, b.Flags, b.At, want.beats[i].Flags)
			}
		}
		if rr := got.meanRRError(hz); worst > 1 || rr > 0.5 {
			t.Errorf("%d Hz: beats differ by up to %.2f ms and intervals from the truth by %.2f ms, want at most 1 and 0.5", hz, worst, rr)
		} else {
			t.Logf("%d Hz: %d beats, at most %.2f ms apart; mean RR error %.2f ms", hz, len(got.beats), worst, rr)
		}
	}
}

// TestDecimationKeepsTheECGBand: a tone of the ECG's band keeps its amplitude and phase, also after a
// gap, and a tone that would fold into that band is removed.
func TestDecimationKeepsTheECGBand(t *testing.T) {
	for _, tt := range []struct {
		hz         int64
		tone, gain float64
	}{
		{1024, 40, 1}, {1024, 500, 0}, {2000, 40, 1}, {2000, 985, 0}, {2048, 125, 1}, {2048, 500, 0}, {2048, 1010, 0},
	} {
		line, err := ecg.NewLine(patch(tt.hz, ecg.DefaultTuning()), 0)
		must.OK(t, err)
		wave := func(seconds float64) float64 { return 1000 * math.Sin(2*math.Pi*tt.tone*seconds) }
		samples, worst := int64(0), 0.0
		sink := ecg.Sink{Samples: func(times []int64, microvolts []int32) {
			for i, us := range times {
				if samples++; us%1_000_000 > 50_000 && us%1_000_000 < 950_000 { // away from the ends of a segment
					worst = max(worst, math.Abs(float64(microvolts[i])-tt.gain*wave(float64(us)/1e6)))
				}
			}
		}}
		for i := range 3 * tt.hz {
			if i/tt.hz == 1 {
				err = line.Gap(1, sink)
			} else {
				err = line.Put(int32(math.Round(wave(float64(i)/float64(tt.hz)))), sink)
			}
			must.OK(t, err)
		}
		want := 2 * ecg.DetectorRate(tt.hz*1000) / 1000
		if err := line.End(sink); err != nil || samples != want || worst > 3 {
			t.Errorf("%g Hz sampled at %d Hz: %d samples, off by up to %.1f µV, %v; want %d within 3 µV", tt.tone, tt.hz, samples, worst, err, want)
		}
	}
}
