package synth

import (
	"math"
	"slices"
	"testing"

	"statnet/ecg/wfdb"
	"statnet/test/must"
)

func near(a, b, within float64) bool { return math.Abs(a-b) <= within }

// rms of v, and of its differences: slow noise has small ones.
func rms(v []float64) (whole, steps float64) {
	d := make([]float64, len(v)-1)
	for i := range d {
		d[i] = v[i+1] - v[i]
	}
	return math.Sqrt(meanSquare(v)), math.Sqrt(meanSquare(d))
}

// TestNoiseIsWhatItSays tells the kinds apart by their spectrum.
func TestNoiseIsWhatItSays(t *testing.T) {
	const rate, n = 250.0, 250 * 600
	make1 := func(k Kind) []float64 {
		t.Helper()
		v, err := Noise(k, rate, n, 1)
		if err != nil || len(v) != n {
			t.Fatalf("%s: %d samples, %v", k, len(v), err)
		}
		return v
	}
	for i, v := range make1(Mains)[:50] { // 50 Hz at 250 Hz: five samples a period
		if want := []float64{0, 0.95106, 0.58779, -0.58779, -0.95106}[i%5]; !near(v, want, 1e-5) {
			t.Fatalf("mains: sample %d = %f, want %f", i, v, want)
		}
	}
	wander := make1(Wander)
	if whole, steps := rms(wander); !near(whole, 1, 1e-9) || steps > 0.02 {
		t.Errorf("wander: rms %f, from sample to sample %f; want 1 and next to nothing", whole, steps)
	}
	muscle := make1(Muscle)
	if whole, steps := rms(muscle); steps < whole {
		t.Errorf("muscle: rms %f, from sample to sample %f; want more", whole, steps)
	}
	var strength []float64 // of each second
	for i := 0; i < n; i += rate {
		whole, _ := rms(muscle[i : i+rate])
		strength = append(strength, whole)
	}
	if weak, strong := slices.Min(strength), slices.Max(strength); weak > strong/3 {
		t.Errorf("muscle: strength from %f to %f, want that it swells and fades", weak, strong)
	}
	// Steps of rms 1 and half as much wander, which have nothing to do with each
	// other: 1.25 in squares.
	electrode := make1(Electrode)
	if whole, steps := rms(electrode); !near(whole*whole, 1.25, 0.15) || steps < 0.03 || steps > 0.3 {
		t.Errorf("electrode: mean square %f, steps %f; want 1.25, and steps between those of wander and muscles", whole*whole, steps)
	}
	for _, tt := range []struct {
		rate float64
		n    int
		ok   bool
	}{{1, 10, true}, {10_000, 0, true}, {0.9, 10, false}, {10_001, 10, false}, {250, -1, false}, {math.NaN(), 10, false}} {
		if _, err := Noise(Mains, tt.rate, tt.n, 1); (err == nil) != tt.ok {
			t.Errorf("%d samples at %g Hz: %v, want that they are made: %t", tt.n, tt.rate, err, tt.ok)
		}
	}
}

// TestLowPass: a step reaches 1-1/e after a time constant, 1/(2 pi fc), and 1 in the end.
func TestLowPass(t *testing.T) {
	s := source{rate: 1000}
	out := s.lowPass(slices.Repeat([]float64{1}, 2000), 1)
	if at := out[158]; !near(at, 1-1/math.E, 0.002) || !near(out[1999], 1, 1e-5) {
		t.Errorf("after 159 ms %f, after 2 s %f; want 0.632 and 1", at, out[1999])
	}
}

func TestUnit(t *testing.T) {
	if got := normalise([]float64{3, -3, 3, -3}); !slices.Equal(got, []float64{1, -1, 1, -1}) {
		t.Errorf("unit = %v", got)
	}
	if got := normalise([]float64{0, 0}); !slices.Equal(got, []float64{0, 0}) || meanSquare(nil) != 0 || meanSquare([]float64{1, 2}) != 2.5 {
		t.Errorf("unit of silence = %v", got)
	}
}

// TestStrength: the smallest 300 peak-to-peak values within 50 ms of beats that have them.
func TestStrength(t *testing.T) {
	signal := make([]float64, 400*100)
	var beats []int64
	for i := range 350 {
		at := 100*i + 50
		signal[at-5], signal[at+5] = -1, 1 // 2 within 50 ms at 100 Hz
		if i < 50 {
			signal[at+5] = 9 // the largest do not count
		}
		signal[at-6] = -100 // 60 ms away
		beats = append(beats, int64(at))
	}
	if got, err := Strength(signal, beats, 100); err != nil || got != 2 {
		t.Errorf("Strength = %f, %v, want 2", got, err)
	}
	for at, ok := range map[int64]bool{4: false, 5: true, 94: true, 95: false} {
		if _, err := Strength(signal[:100], []int64{at}, 100); (err == nil) != ok {
			t.Errorf("a beat at %d of 100 samples: %v, want that it counts: %t", at, err, ok)
		}
	}
}

// TestDisturb: the first five minutes are as they were, in other units; then there is noise.
func TestDisturb(t *testing.T) {
	const rate, seconds = 100, 330
	counts := make([]int32, rate*seconds)
	var ann []wfdb.Annotation
	for i := 50; i < len(counts); i += 100 {
		counts[i] = 200 // 1 mV
		ann = append(ann, wfdb.Annotation{Sample: int64(i), Code: 1})
	}
	counts[0] = 20_000 // 100 mV are more than the format holds
	rec, err := wfdb.NewRecord(wfdb.OneSignal("a", rate*1000, 200, "II"), [][]int32{counts})
	must.OK(t, err)
	uv := make([]int32, len(counts))
	for i, c := range counts {
		uv[i] = 5 * c
	}
	for _, r := range []*wfdb.Record{rec, microvolts("b", rate*1000, uv)} {
		noisy, err := Disturb(r, ann, Muscle, 0, 1, "noisy")
		must.OK(t, err)
		got, err := noisy.Counts(0)
		if err != nil || noisy.Name != "noisy" || noisy.RateMilliHz != rate*1000 || noisy.Signals[0].Gain != 800 {
			t.Fatalf("record %+v, %v", noisy.Header, err)
		}
		if got[0] != 32_767 || got[1] != 0 || got[50] != 800 {
			t.Errorf("%s: counts %d, %d, %d; want 32767, 0, 800", r.Name, got[0], got[1], got[50])
		}
		if i := slices.IndexFunc(got[51:], func(c int32) bool { return c != 0 && c != 800 }) + 51; i < 300*rate || i > 300*rate+rate {
			t.Errorf("%s: the noise begins at sample %d, want %d", r.Name, i, 300*rate)
		}
	}
}

// TestWaves: a beat's height over time, from its table.
func TestWaves(t *testing.T) {
	b := gaussian{offset: 100, sigma: 10, height: 2}
	for ms, want := range map[float64]float64{100: 2, 110: 2 / math.Sqrt(math.E), 90: 2 / math.Sqrt(math.E), 160.1: 0, 39.9: 0} {
		if got := b.at(ms); !near(got, want, 1e-12) {
			t.Errorf("%g ms: %f, want %f", ms, got, want)
		}
	}
	if b.at(159) == 0 || b.at(41) == 0 {
		t.Error("a wave ends before six sigma")
	}
	m := &testMorphology
	normal, fibrillation, ventricular := m.newWave(Beat{}, false), m.newWave(Beat{}, true), m.newWave(Beat{Wide: true}, false)
	for _, tt := range []struct {
		name string
		w    wave
		ms   float64
		want float64
	}{
		{"R", normal, 0, 1.10}, {"P", normal, -200, 0.12}, {"T", normal, 280, 0.28},
		{"no P in fibrillation", fibrillation, -200, 0}, {"R there", fibrillation, 0, 1.10},
		{"no P", ventricular, -200, 0}, {"T against R", ventricular, 330, -0.30}, {"a wide R", ventricular, 0, 1.30},
	} {
		if got := tt.w.at(tt.ms); !near(got, tt.want, 0.02) {
			t.Errorf("%s: %f mV, want %f", tt.name, got, tt.want)
		}
	}
}

// TestDefaults: 10 uV of noise and 200 uV of wander, unless they are switched off.
func TestDefaults(t *testing.T) {
	const n = 250 * 60
	cfg := Config{RateMilliHz: 250_000, Seed: 1, NoiseUV: -1, WanderUV: -1}
	clean, _ := generate(t, cfg, n)
	cfg.WanderUV = 0
	wander, _ := generate(t, cfg, n)
	cfg.WanderUV, cfg.NoiseUV = -1, 0
	noise, _ := generate(t, cfg, n)
	added := make([]float64, n)
	for i := range n {
		want := 200 * math.Sin(2*math.Pi*0.2*float64(i)/250)
		if !near(float64(wander[i]-clean[i]), want, 1.01) {
			t.Fatalf("wander at sample %d: %d uV, want %f", i, wander[i]-clean[i], want)
		}
		added[i] = float64(noise[i] - clean[i])
	}
	if got, _ := rms(added); !near(got, 10, 0.3) {
		t.Errorf("noise of %f uV, want 10", got)
	}
	for ms, ok := range map[float64]bool{200: true, 5000: true, 199: false, 5001: false} {
		if _, err := New(Config{RateMilliHz: 1000, MeanMS: ms}); (err == nil) != ok {
			t.Errorf("mean RR of %g ms: %v, want that it is accepted: %t", ms, err, ok)
		}
	}
	_, beats := generate(t, Config{RateMilliHz: 100_000, Seed: 1, MeanMS: 1000}, 100*600)
	if len(beats) < 590 || len(beats) > 610 {
		t.Errorf("%d beats in ten minutes of 1000 ms each", len(beats))
	}
}
