package rrlists

import (
	"math"
	"math/rand/v2"
)

// physiologies generate n intervals in milliseconds.
var physiologies = []struct {
	name     string
	generate func(r *rand.Rand, n int) []float64
}{
	{"rest", func(r *rand.Rand, n int) []float64 { return sinus(r, n, between(r, 650, 1250), between(r, 2, 50)) }},
	{"sighs", sighs},
	{"ectopy", ectopy},
	{"pacing", pacing},
	{"child", child},
	{"exercise", exercise},
}

func between(r *rand.Rand, low, high float64) float64 { return low + r.Float64()*(high-low) }

// sinus returns a sinus rhythm that breathing modulates by depth.
func sinus(r *rand.Rand, n int, mean, depth float64) []float64 {
	x, breath, slow := make([]float64, n), between(r, 3, 7), 0.0
	jitter, wander := between(r, 1, 6), between(r, 0, 4)
	for i := range x {
		slow = 0.97*slow + wander*r.NormFloat64()
		x[i] = mean + slow + depth*math.Sin(2*math.Pi*float64(i)/breath) + jitter*r.NormFloat64()
	}
	return x
}

// recur adds a response to x every so many beats, exactly or with some spread.
func recur(r *rand.Rand, x []float64, every int, response []float64) []float64 {
	spread := oneOf(r, 0, 0, 1, every/4)
	for at := r.IntN(every); at < len(x); at += every - spread + r.IntN(2*spread+1) {
		for k, change := range response[:min(len(response), len(x)-at)] {
			x[at+k] += change
		}
	}
	return x
}

// sighs slow the heart for a few beats, which may first quicken and afterwards swing back.
func sighs(r *rand.Rand, n int) []float64 {
	response := oneOf(r,
		[]float64{1, 0.65, 0.3}, []float64{1, 0.5, 0.25, 0.12, 0.06}, []float64{0.4, 1, 0.4},
		[]float64{-0.3, -0.5, -0.3, 0.5, 1, 0.7, 0.3, 0.1}, []float64{1, 0.6, 0, -0.25, -0.25, -0.1, 0.05, 0.08, 0.05})
	depth, scaled := between(r, 60, 250), []float64{}
	for _, v := range response {
		scaled = append(scaled, depth*v)
	}
	return recur(r, sinus(r, n, between(r, 650, 1100), between(r, 0, 15)), 15+r.IntN(60), scaled)
}

// ectopy is atrial or ventricular. Heart rate turbulence may follow the latter.
func ectopy(r *rand.Rand, n int) []float64 {
	mean := between(r, 650, 1100)
	early, turbulence := mean*between(r, 0.2, 0.4), between(r, 10, 50)
	response := oneOf(r, []float64{-early}, []float64{-early, early / 3}, []float64{-early, early}, []float64{-early, -early, early},
		[]float64{-early, early, -turbulence, -turbulence, -turbulence / 2, 0, turbulence / 2, turbulence, turbulence, turbulence / 2})
	return recur(r, sinus(r, n, mean, between(r, 0, 20)), len(response)+oneOf(r, 1, 2, 6, 12, 20, 40, 90), response)
}

// pacing is at a fixed rate, and may wait longer now and then for the heart's own beat.
func pacing(r *rand.Rand, n int) []float64 {
	x, base, jitter := make([]float64, n), 60_000/oneOf(r, 50.0, 60, 70, 80), between(r, 1, 4)
	for i := range x {
		x[i] = base + jitter*r.NormFloat64()
	}
	longer := oneOf(r, 0.0, 100, 200, 300)
	return recur(r, x, oneOf(r, 16, 32, 64, 100, 128), oneOf(r, []float64{longer}, []float64{longer, longer}))
}

// child is fast, with a deep respiratory arrhythmia and sudden slowing.
func child(r *rand.Rand, n int) []float64 {
	slowing := between(r, 0, 300)
	response := []float64{slowing / 3, slowing * 2 / 3, slowing, slowing * 2 / 3, slowing / 3}
	return recur(r, sinus(r, n, between(r, 400, 650), between(r, 8, 60)), 40+r.IntN(120), response)
}

// exercise is a ramp with recovery, or interval training. Variability fades as the rate rises.
func exercise(r *rand.Rand, n int) []float64 {
	x, bout, peak := sinus(r, n, 0, between(r, 3, 20)), oneOf(r, float64(max(n, 300)), 400, 700), between(r, 300, 450)
	for i := range x {
		effort := math.Abs(math.Sin(math.Pi * float64(i) / bout))
		x[i] = 850 - (850-peak)*effort + x[i]*(1-0.8*effort) + r.NormFloat64()
	}
	return x
}
