package measure

import (
	"slices"
	"sort"

	"statnet/ecg"
)

// maxAmplitude bounds the signal without its baseline, µV, so that sums of fourth powers fit 64 bits.
const maxAmplitude = 8000

// Span is a half-open range of samples of a window.
type Span struct{ From, To int }

// Len returns the number of samples.
func (s Span) Len() int { return s.To - s.From }

// Window holds the measurements of one epoch and its context. Positions are samples from its start.
type Window struct {
	Epoch    int64
	Raw      []int32 // low-passed, with an arbitrary offset, µV; constant where samples are missing
	Signal   []int32 // the same without its baseline
	Holes    []Span  // where samples are missing
	Beats    []Beat
	Seconds  []Second
	Dominant Template

	sharp sharpness
}

// Time returns the time of a position, in Unix microseconds.
func (w *Window) Time(position int) int64 {
	return (w.Epoch*Epoch-Before)*second + int64(position)*Step
}

func newWindow(epoch int64, b *buffer, beats []ecg.Beat, dominant *Template) *Window {
	w := &Window{Epoch: epoch, Raw: make([]int32, samples), Seconds: make([]Second, Seconds), sharp: b.sharp}
	w.restore(b)
	w.Signal = removeBaseline(w.Raw)
	w.markDead(b)
	shapes := w.cutBeats(beats, &b.sharp, dominant)
	clusters := w.clusterBeats(shapes)
	w.updateDominant(dominant, shapes, clusters)
	w.Dominant = *dominant
	w.describeBeats(shapes, clusters)
	w.describeSeconds(shapes)
	return w
}

// restore adds up the differences and lists the holes.
func (w *Window) restore(b *buffer) {
	const delay = taps/4 + 1 // the last samples of a stretch never leave the low-pass
	level, present := int32(0), -delay-1
	for i, change := range &b.changes {
		switch n := len(w.Holes); {
		case change != missing:
			level, present = clamp(level+int32(change), -4*maxInput, 4*maxInput), i
		case i-present <= delay:
		case n > 0 && w.Holes[n-1].To == i:
			w.Holes[n-1].To++
		default:
			w.Holes = append(w.Holes, Span{i, i + 1})
		}
		w.Raw[i] = level
	}
}

// removeBaseline subtracts a triangular moving average of one second.
func removeBaseline(raw []int32) []int32 {
	const half, width = 31, 63
	out := make([]int32, len(raw))
	at := func(i int) int64 {
		if uint(i) >= uint(len(raw)) {
			i = clamp(i, 0, len(raw)-1)
		}
		return int64(raw[i] - raw[0])
	}
	var slope, sum int64 // the second difference of the triangle is three impulses
	for i := -2 * half; i < len(raw); i++ {
		slope += at(i+2*half) - 2*at(i-1) + at(i-2*half-2)
		if sum += slope; i >= 0 {
			out[i] = int32(clamp(at(i)-sum/(width*width), -maxAmplitude, maxAmplitude))
		}
	}
	return out
}

// markDead finds the seconds in which the electrodes deliver no ECG.
func (w *Window) markDead(b *buffer) {
	const loudHum = 100 // µV, mean magnitude
	for i := range w.Seconds {
		s := &w.Seconds[i]
		s.Range, s.Flat = PeakToPeak(w.Signal[i*Hz:(i+1)*Hz]), b.flat[i]
		s.Hum = b.hum[i]/Hz > max(loudHum, s.Range)
	}
	for _, h := range w.Holes {
		for i := (h.From + Hz/2) / Hz; i < (h.To+Hz/2)/Hz; i++ {
			w.Seconds[i].Missing = true
		}
	}
}

// BeatsIn returns the range of the beats that lie in a span.
func (w *Window) BeatsIn(s Span) (from, to int) {
	find := func(position int) int {
		return sort.Search(len(w.Beats), func(i int) bool { return w.Beats[i].Position >= position })
	}
	return find(s.From), find(s.To)
}

// Median returns the upper median of v, 0 if v is empty. It sorts v.
func Median[T int | int32](v []T) T {
	if len(v) == 0 {
		return 0
	}
	slices.Sort(v)
	return v[len(v)/2]
}
