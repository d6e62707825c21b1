package plausible_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"statnet/ecg/plausible"
	"statnet/ecg/synth"
	"statnet/test/must"
)

func seeded(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 39)) }

func between(r *rand.Rand, low, high float64) float64 { return low + r.Float64()*(high-low) }

func series(n int, value func(i float64) float64) []float64 {
	x := make([]float64, n)
	for i := range x {
		x[i] = value(float64(i))
	}
	return x
}

func sine(cycles float64) float64 { return math.Sin(2 * math.Pi * cycles) }

func bell(x, centre, width float64) float64 {
	return math.Exp(-(x - centre) * (x - centre) / (2 * width * width))
}

// hearts generate n intervals in milliseconds that must pass.
var hearts = map[string]func(r *rand.Rand, n int) []float64{
	"sinus rhythm": sinus,
	"fibrillation": func(r *rand.Rand, n int) []float64 {
		return series(n, func(float64) float64 { return 350 + 300*r.ExpFloat64() })
	},
	"flutter": func(r *rand.Rand, n int) []float64 {
		block := 2
		return series(n, func(float64) float64 {
			if r.IntN(20) == 0 {
				block = 2 + r.IntN(3)
			}
			return 210*float64(block) + 3*r.NormFloat64()
		})
	},
	"premature beats at a fixed distance": func(r *rand.Rand, n int) []float64 {
		x, every := sinus(r, n), []int{2, 3, 4, 8, 40, 100}[r.IntN(6)]
		for i := 0; i+1 < n; i += every {
			x[i], x[i+1] = 0.6*x[i], 1.4*x[i+1]
		}
		return x
	},
	"paced": func(r *rand.Rand, n int) []float64 {
		jitter := float64(r.IntN(3))
		return series(n, func(float64) float64 { return 857 + jitter*r.NormFloat64() })
	},
	"exercise": func(r *rand.Rand, n int) []float64 {
		length, jitter := max(float64(n), 400), between(r, 1.5, 5)
		return series(n, func(i float64) float64 { return 900 - 550*sine(i/length/2) + 3*sine(i/5) + jitter*r.NormFloat64() })
	},
	"slow deep breathing": func(r *rand.Rand, n int) []float64 {
		beats, depth, jitter := between(r, 8, 24), between(r, 50, 200), between(r, 0, 10)
		return series(n, func(i float64) float64 { return 900 + depth*sine(i/beats) + jitter*r.NormFloat64() })
	},
	"sleep apnoea": func(r *rand.Rand, n int) []float64 {
		phase, beats := 0.0, 50.0
		return series(n, func(i float64) float64 {
			if phase += 1 / beats; phase > 1 {
				phase, beats = 0, between(r, 35, 70)
			}
			return 950 + 100*sine(phase) + 15*sine(i/4.3) + 10*r.NormFloat64()
		})
	},
	"coarse quantisation": func(r *rand.Rand, n int) []float64 {
		x, step := sinus(r, n), []float64{7.8125, 10, 20, 40}[r.IntN(4)]
		return series(n, func(i float64) float64 { return step * math.Round(x[int(i)]/step) })
	},
	"zeros and artefacts": func(r *rand.Rand, n int) []float64 {
		x := sinus(r, n)
		for i := 2; i < n; i += 3 + r.IntN(60) {
			x[i] *= []float64{0, 0.1, 0.5, 2, 3, 20}[r.IntN(6)]
		}
		return x
	},
	"several recordings": func(r *rand.Rand, n int) (x []float64) {
		for len(x) < n {
			x = append(x, sinus(r, 30+r.IntN(400))...)
		}
		return x[:n]
	},
}

func sinus(r *rand.Rand, n int) []float64 {
	centre, depth, beats, slow := between(r, 500, 1300), between(r, 3, 50), between(r, 3, 7), 0.0
	return series(n, func(i float64) float64 {
		slow = 0.97*slow + 6*r.NormFloat64()
		return centre + slow + depth*sine(i/beats) + 3*r.NormFloat64()
	})
}

// waveforms generate n samples of about unit amplitude that are neither an ECG nor intervals.
var waveforms = map[string]func(r *rand.Rand, n int, rateHz float64) []float64{
	"pulse wave": func(r *rand.Rand, n int, rateHz float64) []float64 {
		period, width, noise, wander := between(r, 0.5, 1.2), between(r, 0.07, 0.12), between(r, 0, 0.03), between(r, 0, 0.3)
		since, length := 0.0, period
		return series(n, func(i float64) float64 {
			if since += 1 / rateHz; since > length {
				since, length = 0, period*(1+0.03*r.NormFloat64())
			}
			v := wander*sine(i/rateHz/4) + noise*r.NormFloat64()
			for _, t := range []float64{since - length, since, since + length} {
				v += bell(t, 0.2, width) + 0.4*bell(t, 0.45, 1.3*width)
			}
			return v
		})
	},
	"respiration": func(r *rand.Rand, n int, rateHz float64) []float64 {
		period, noise := between(r, 2.5, 5), between(r, 0, 0.03)
		return series(n, func(i float64) float64 {
			return sine(i/rateHz/period)/2 + sine(2*i/rateHz/period)/10 + noise*r.NormFloat64()
		})
	},
	"acceleration": func(r *rand.Rand, n int, rateHz float64) []float64 {
		steps, noise := between(r, 1.5, 2.8), between(r, 0.01, 0.1)
		return series(n, func(i float64) float64 {
			t := steps * i / rateHz
			return sine(t)/2 + sine(2*t+0.1)/4 + sine(3*t+0.3)/8 + noise*r.NormFloat64()
		})
	},
}

// noises generate samples that are not an ECG. Read as intervals, they cannot be distinguished from
// fibrillation.
var noises = map[string]func(r *rand.Rand, n int, rateHz float64) []float64{
	"white noise": func(r *rand.Rand, n int, _ float64) []float64 {
		return series(n, func(float64) float64 { return r.NormFloat64() })
	},
	"random walk": func(r *rand.Rand, n int, _ float64) []float64 {
		v := 0.0
		return series(n, func(float64) float64 { v += r.NormFloat64(); return v })
	},
	"mains hum": func(r *rand.Rand, n int, rateHz float64) []float64 {
		return series(n, func(i float64) float64 { return sine(60*i/rateHz) + 0.05*r.NormFloat64() })
	},
	"flicker of the last bit": func(r *rand.Rand, n int, _ float64) []float64 {
		return series(n, func(float64) float64 { return math.Round(0.2 * r.NormFloat64()) })
	},
}

func syntheticECG(t testing.TB, seed, n int, rateHz float64) []float64 {
	t.Helper()
	rhythm := []synth.Rhythm{synth.Sinus, synth.AF, synth.PVC, synth.Brady, synth.Tachy}[seed%5]
	g, err := synth.New(synth.Config{RateMilliHz: int64(rateHz * 1000), Rhythm: rhythm, Seed: uint64(seed)})
	must.OK(t, err)
	return series(n, func(float64) float64 { return float64(g.Next()) })
}

// asIntervals moves a waveform into the range of intervals, as a converter's offset does.
func asIntervals(r *rand.Rand, x []float64) []float64 {
	centre, gain, offset := plausible.Mean(x), between(r, 200, 900)/max(plausible.Extent(x), 1e-9), between(r, 900, 2100)
	return series(len(x), func(i float64) float64 { return offset + gain*(x[int(i)]-centre) })
}

func findingOf(x []float64) plausible.Finding { return checkOf(x).Finding() }

func checkOf(x []float64) *plausible.Intervals {
	c := plausible.NewIntervals()
	for _, v := range x {
		c.Add(int32(math.Round(v)))
	}
	return c
}

func hasQRS(x []float64, rateHz float64) bool {
	q := plausible.NewQRS(rateHz)
	for _, v := range x {
		q.Add(v)
	}
	return q.Found()
}
