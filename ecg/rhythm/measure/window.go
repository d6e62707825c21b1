package measure

import (
	"slices"
	"sort"
	"sync"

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

	sharp  sharpness
	padded *[samples + 2*baselineWidth]int32 // Raw with a margin at each end
	shapes []shape                           // of all detections
}

// released holds windows for their memory, so that a long recording causes few garbage collections.
var released = sync.Pool{New: func() any {
	return &Window{padded: new([samples + 2*baselineWidth]int32), Signal: make([]int32, samples), Seconds: make([]Second, Seconds)}
}}

// Release lets a later window use the memory of one from a [Stream]. The caller must not use it, or
// any slice of it, afterwards.
func (w *Window) Release() { released.Put(w) }

// Time returns the time of a position, in Unix microseconds.
func (w *Window) Time(position int) int64 {
	return (w.Epoch*Epoch-Before)*second + int64(position)*Step
}

func newWindow(epoch int64, b *buffer, beats []ecg.Beat, dominant *Template) *Window {
	w := released.Get().(*Window)
	*w = Window{Epoch: epoch, Raw: w.padded[baselineWidth:][:samples:samples], Signal: w.Signal, Beats: w.Beats[:0], Seconds: w.Seconds,
		sharp: b.sharp, padded: w.padded, shapes: w.shapes[:0]}
	clear(w.Seconds)
	w.restore(b)
	removeBaseline((*[samples]int32)(w.Signal), w.padded)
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
	raw := (*[samples]int32)(w.Raw)
	for i, change := range &b.changes {
		if change != missing {
			level, present = clamp(level+int32(change), -4*maxInput, 4*maxInput), i
		} else if i-present > delay {
			w.addHole(i)
		}
		raw[i] = level
	}
}

// addHole records that a sample is missing.
func (w *Window) addHole(i int) {
	if n := len(w.Holes); n > 0 && w.Holes[n-1].To == i {
		w.Holes[n-1].To++
	} else {
		w.Holes = append(w.Holes, Span{i, i + 1})
	}
}

// baselineWidth is that of the two moving means that make the baseline, in samples.
const baselineWidth = 63

// removeBaseline subtracts a triangular moving average of one second. It overwrites a margin of
// baselineWidth at each end of raw.
func removeBaseline(out *[samples]int32, raw *[samples + 2*baselineWidth]int32) {
	const width = baselineWidth
	first := raw[width]
	for i := range width {
		raw[i], raw[width+samples+i] = first, raw[width+samples-1]
	}
	var slope, sum int64 // the second difference of the triangle is three impulses
	for _, x := range raw[width : 2*width-1] {
		slope += int64(x - first)
		sum += slope
	}
	older := first
	for i := range out {
		slope += int64(raw[i+2*width-1] - 2*raw[i+width-1] + older)
		sum, older = sum+slope, raw[i]
		out[i] = int32(clamp(int64(raw[i+width]-first)-sum/(width*width), -maxAmplitude, maxAmplitude))
	}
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
