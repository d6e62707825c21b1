// Package screen screens RR intervals for tachycardia, bradycardia and
// irregular rhythm, one interval at a time and in integer arithmetic.
//
//	RR, RR, ─gap─ RR ──▶ Counter ──▶ {windows, irregular, tachycardia, bradycardia}
//
// Every figure is a screening hint, not a diagnosis, and this is not a medical
// device. The intervals must be unfiltered, because the artefact filter removes
// the irregularity. Frequent ectopic beats (MIT-BIH records 119, 200 and 208)
// also look irregular, so the finding is "irregular rhythm", never "atrial
// fibrillation".
package screen

import "slices"

// Window is the number of intervals classified together as regular or not.
const Window = 128

// run is the number of consecutive intervals that decide on tachycardia or
// bradycardia.
const run = 10

// MinRR and MaxRR bound a plausible interval, ms, inclusive; others end a run
// and a window.
const (
	MinRR = 200
	MaxRR = 3000
)

// The thresholds.
const (
	tachySum   = 6000   // ms; ten intervals that sum to less are fast: 100/min
	bradySum   = 12_000 // ms; ten that sum to more are slow: 50/min
	irregular  = 73     // of 127 differences so many make a window irregular
	differPart = 16     // a difference counts if it exceeds median/16: 6.25 %
)

// Counts holds a [Counter]'s findings. All fields but Largest are additive.
type Counts struct {
	Windows     uint64 `json:"windows"`           // complete windows of 128 intervals
	Irregular   uint64 `json:"irregular_windows"` // flagged ones
	Largest     uint64 `json:"largest_count"`     // most differences over the limit in one window
	Tachycardia uint64 `json:"tachycardia_beats"` // beats that end ten fast intervals
	Bradycardia uint64 `json:"bradycardia_beats"` // beats that end ten slow ones
	Pauses      uint64 `json:"pauses"`            // left to the caller, who knows how good the signal was
}

// Counter screens one patient's intervals in order. The zero value is at the start of
// a segment; its memory is constant.
type Counter struct {
	counts Counts

	last [run]int32 // the last intervals of the run, a ring
	n    int64      // intervals of the run
	sum  int32      // of last

	window [Window]int32
	filled int
}

// Counts returns what was found so far.
func (c *Counter) Counts() Counts { return c.counts }

// Gap ends the current run and window, as after lost signal.
func (c *Counter) Gap() {
	c.n, c.sum, c.filled = 0, 0, 0
	c.last = [run]int32{}
}

// Put takes the next raw interval of the segment, ms. One outside [MinRR,
// MaxRR] ends runs and windows.
func (c *Counter) Put(rr int32) {
	if rr < MinRR || rr > MaxRR {
		c.Gap()
		return
	}
	c.classifyRate(rr)
	c.window[c.filled] = rr
	c.filled++
	if c.filled == Window {
		c.filled = 0
		c.classifyWindow()
	}
}

// classifyRate counts the beats that end a run in tachycardia or bradycardia.
func (c *Counter) classifyRate(rr int32) {
	c.sum += rr - c.last[c.n%run]
	c.last[c.n%run] = rr
	c.n++
	if c.n < run {
		return
	}
	if c.sum < tachySum {
		c.counts.Tachycardia++
	}
	if c.sum > bradySum {
		c.counts.Bradycardia++
	}
}

// classifyWindow counts the successive differences above 6.25 % of the window's
// median and flags the window if there are enough.
func (c *Counter) classifyWindow() {
	sorted := c.window
	slices.Sort(sorted[:])
	median := sorted[Window/2] // the 65th smallest
	count := int32(0)
	for i := 1; i < Window; i++ {
		d := c.window[i] - c.window[i-1]
		if differPart*max(d, -d) > median {
			count++
		}
	}
	c.counts.Windows++
	c.counts.Largest = max(c.counts.Largest, uint64(count))
	if count >= irregular {
		c.counts.Irregular++
	}
}
