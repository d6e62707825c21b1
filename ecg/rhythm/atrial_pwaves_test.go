package rhythm

import (
	"math"
	"testing"

	"statnet/ecg/rhythm/measure"
)

// weighed returns the evidence of each interval in beats that come every rr samples. The letters of
// pattern are N for a normal beat, V for a ventricular one and s for a detection too small for a
// beat. A sine of the given amplitude, with four periods where a P wave would be, precedes each.
func weighed(pattern string, rr int, microvolts float64, noisy ...int) (evidence []float64) {
	a := &analysis{Window: &measure.Window{Signal: make([]int32, seconds*hz)}}
	for i, letter := range pattern {
		peak := (i + 1) * rr
		for k := -40; k < -5; k++ {
			a.Signal[peak+k] = int32(math.Round(microvolts * math.Sin(2*math.Pi*float64(k)/6.5)))
		}
		a.Signal[peak] = 8000
		a.Beats = append(a.Beats, measure.Beat{At: a.Time(peak), Position: peak, Like: measure.Unit, Small: letter == 's'})
		score := int32(-maxScore)
		if letter == 'V' {
			score = maxScore
		}
		a.Beat = append(a.Beat, score)
	}
	for _, second := range noisy {
		a.noisy[second] = true
	}
	intervals := a.conductedIntervals()
	a.weighPWaves(intervals)
	for _, v := range intervals {
		evidence = append(evidence, float64(v.pWave)/one)
	}
	return evidence
}

// evidenceOfSine computes the evidence of one such sine in real numbers. Its correlation is 1, and
// its difference over three samples has the amplitude 2A sin(3π/T).
func evidenceOfSine(microvolts float64) float64 {
	rms := 2 * microvolts * math.Sin(3*math.Pi/6.5) / math.Sqrt2 * 2 / 3
	return min(rms, 30)/4 + 8 + math.Log(1+rms) - 4.5
}

// At 60/min the T wave ends long before the P wave. A P wave needs 176 ms after it, which an
// interval of 496 ms leaves and one of 488 ms does not. After a ventricular beat it takes 568 ms.
func TestWeighPWaves(t *testing.T) {
	const flat = -4.5
	p, large := evidenceOfSine(20), evidenceOfSine(200)
	for name, c := range map[string]struct{ got, want []float64 }{
		"P waves count against AF":           {weighed("NNNNN", hz, 20), []float64{p, p, p, p}},
		"their size counts up to a limit":    {weighed("NNNNN", hz, 200), []float64{large, large, large, large}},
		"a flat signal counts for AF":        {weighed("NNNNN", hz, 0), []float64{flat, flat, flat, flat}},
		"three beats show nothing":           {weighed("NNNN", hz, 20), []float64{0, 0, 0}},
		"no interval":                        {weighed("NVNV", hz, 20), nil},
		"496 ms leave room":                  {weighed("NNNNN", 62, 0), []float64{flat, flat, flat, flat}},
		"488 ms leave none":                  {weighed("NNNNN", 61, 0), []float64{0, 0, 0, 0}},
		"the beat after a ventricular one":   {weighed("NNNVNNN", hz, 20), []float64{p, p, 2 * p, p}},
		"that beat after a couplet":          {weighed("NNNVVNNN", hz, 20), []float64{p, p, 2 * p, p}},
		"that beat after a small detection":  {weighed("NNNVsNNN", hz, 20), []float64{p, p, 2 * p, p}},
		"that beat in noise":                 {weighed("NNNVNNNN", hz, 20, 5), []float64{p, p, p, p}},
		"that beat without a later interval": {weighed("NNNNNVN", hz, 20), []float64{p, p, p, p}},
		"that beat after 568 ms":             {weighed("NNNVNNN", 71, 0), []float64{flat, flat, 2 * flat, flat}},
		"that beat after 560 ms":             {weighed("NNNVNNN", 70, 0), []float64{flat, flat, flat, flat}},
	} {
		if len(c.got) != len(c.want) {
			t.Errorf("%s: got %.1f, want %.1f", name, c.got, c.want)
			continue
		}
		for i, want := range c.want {
			if math.Abs(c.got[i]-want) > 0.03*math.Abs(want) {
				t.Errorf("%s, interval %d: got %.2f, want %.2f", name, i, c.got[i], want)
			}
		}
	}
}
