package plausible

import (
	"math"
	"slices"
)

// A window is ten seconds of a series at about 125 values a second. That rate resolves a QRS
// complex, and ten seconds hold three of them at 20 beats a minute.
const (
	windowRateHz  = 125
	windowSeconds = 10
)

// window averages a series down to about windowRateHz and collects windowSeconds of it.
type window struct {
	perBin int     // values that are averaged
	rateHz float64 // of the bins
	bins   []bin

	open    bin
	count   int // values in open
	last    float64
	started bool
	quantum float64 // the smallest step other than 0 so far

	smoothed, heights, curvature []float64 // buffers that every window of a series reuses
}

// bin summarises consecutive values.
type bin struct {
	mean, low, high float64
	jump            float64 // the largest step from one value to the next
}

func newWindow(rateHz float64) window {
	perBin := max(int(math.Round(rateHz/windowRateHz)), 1)
	return window{perBin: perBin, rateHz: rateHz / float64(perBin), quantum: math.Inf(1)}
}

// add appends a value and reports whether the window is full. The caller then empties it.
func (w *window) add(v float64) (full bool) {
	if w.count == 0 {
		w.open = bin{low: v, high: v}
	}
	if step := math.Abs(v - w.last); w.started && step > 0 {
		w.open.jump, w.quantum = max(w.open.jump, step), min(w.quantum, step)
	}
	w.last, w.started = v, true
	w.open.mean, w.open.low, w.open.high = w.open.mean+v, min(w.open.low, v), max(w.open.high, v)
	if w.count++; w.count < w.perBin {
		return false
	}
	w.open.mean /= float64(w.perBin)
	w.bins, w.count = append(w.bins, w.open), 0
	return w.seconds() >= windowSeconds
}

func (w *window) empty()           { w.bins = w.bins[:0] }
func (w *window) seconds() float64 { return float64(len(w.bins)) / w.rateHz }

// span is the number of bins in a time, at least one.
func (w *window) span(seconds float64) int { return max(int(math.Round(seconds*w.rateHz)), 1) }

// smooth returns the moving average over 20 ms, which removes mains hum. The result is valid
// until the next call.
func (w *window) smooth() []float64 {
	n := w.span(0.020)
	out := zeroed(&w.smoothed, max(len(w.bins)-n+1, 0))
	for i := range out {
		for _, b := range w.bins[i : i+n] {
			out[i] += b.mean
		}
		out[i] /= float64(n)
	}
	return out
}

// zeroed returns n zeros in the buffer, which it grows if necessary.
func zeroed(buffer *[]float64, n int) []float64 {
	*buffer = slices.Grow((*buffer)[:0], n)[:n]
	clear(*buffer)
	return *buffer
}

// tally counts the windows of a series that have a property.
type tally struct {
	windows, hits int
	run, longest  int // of consecutive hits
}

func (t *tally) add(hit bool) {
	t.windows++
	if !hit {
		t.run = 0
		return
	}
	t.hits, t.run = t.hits+1, t.run+1
	t.longest = max(t.longest, t.run)
}

// holds reports a run of hits, or hits in a third of all windows. Isolated hits in a long
// series are chance.
func (t tally) holds(run int) bool { return t.longest >= run || t.hits > 0 && 3*t.hits >= t.windows }
