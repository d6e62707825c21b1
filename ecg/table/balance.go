package table

import (
	"fmt"
	"slices"
)

// balance compares the sum of a whole list's intervals with the time that passes beside them. A logger
// that writes the current interval at a fixed rate repeats some intervals or leaves some out, although
// each of its rows looks right.
type balance struct {
	last           interval
	rows, repeated int

	sum     float64 // of the intervals after the first message, in seconds
	elapsed float64 // seconds since the first message
	gaps    float64 // those of them that the times or an unknown interval show as missing
}

func (b *balance) add(x interval) {
	step, rr := float64(x.at-b.last.at)/1e6, float64(x.rr)/1e9
	if b.rows++; b.rows > 1 && (b.elapsed > 0 || step > burst/1e9) {
		if step < -late/1e6 { // the clock was set back
			step = rr
		}
		if b.sum, b.elapsed = b.sum+rr, b.elapsed+step; step > rr+late/1e6 || rr == 0 {
			b.gaps += step - rr
		}
		if x.rr == b.last.rr && rr > 0 {
			b.repeated++
		}
	}
	b.last = x
}

// reportBalance adds to f whether the times beside intervals confirm or contradict them.
func (t *Table) reportBalance(f *Facts) {
	if t.kind != asIntervals || t.times == nil {
		return
	}
	if t.clock != timesCame {
		// Equal steps may be those of samples whose counts happen to match them.
		steps := t.times.steps()
		f.Timed = t.confirmed && len(steps) > 0 && slices.Max(steps) > 1.1*slices.Min(steps)
		return
	}
	b := t.balance
	exceeds := func(x, y float64) bool { return x > float64(1.04*y)+late/1e6 }
	sums := func(elapsed float64) string {
		return fmt.Sprintf("they add up to %.0f s, while %.0f s pass beside them", b.sum, elapsed)
	}
	switch over := exceeds(b.sum, b.elapsed); {
	case over && 5*b.repeated > b.rows && exceeds(b.sum, 1.2*b.elapsed):
		f.Contradiction = "the rows repeat intervals: " + sums(b.elapsed)
	case over:
		f.warn("the rows may repeat intervals, or the unit may be wrong: %s", sums(b.elapsed))
	case exceeds(b.elapsed-b.gaps, b.sum):
		f.warn("intervals are missing between the rows, so successive differences are unreliable: %s", sums(b.elapsed-b.gaps))
	}
}
