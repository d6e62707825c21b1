package stream

import (
	"fmt"
	"slices"
	"time"
)

const (
	// window is how long lines are held to compare their values with their times, and twice that after a gap.
	window = 10 * time.Second

	// A line is on time within these bounds. That of an ECG allows for a sampling rate that is off by 2 %, and that of
	// intervals for a line that is written a beat late.
	sampleTolerance, intervalTolerance = window / 50, 1500 * time.Millisecond

	maxHeld = 1 << 15 // lines, whose times may stand still
)

// pacer holds lines back until their times confirm that none is missing, and that the values have the stated rate.
//
// A line's origin is its time minus the span of all values so far. It would be constant if every line were written at
// once. Since a line can be late but never early, the earliest origin of a window is the true one:
//
//	origins return to that of the last window   the lines were only delayed, and continue the signal
//	they stay at another one for a window       lines are missing, and the signal goes on after a gap
//	they keep moving                            the values contradict the times, and are skipped
type pacer struct {
	rateHz int // 0 for intervals
	skip   func(lines int, cause error)

	held     []heldLine
	total    time.Duration
	origin   time.Time // of the lines that were released last; zero if lines were skipped since
	afterGap bool      // the held lines do not return to it
	mismatch error     // for which lines were skipped since
}

type heldLine struct {
	Line
	origin time.Time
}

// add takes the next line, and returns those that are confirmed, with the times at which they were measured.
func (p *pacer) add(l Line) (out []Line) {
	if n := len(p.held); n == maxHeld || n > 0 && l.At.Sub(p.held[n-1].At) > window {
		out = p.drain()
	}
	p.total += l.Span
	p.held = append(p.held, heldLine{l, l.At.Add(-p.total)})
	for len(p.held) > 0 {
		length := l.At.Sub(p.held[0].At)
		if length < window {
			break
		}
		if p.afterGap = p.afterGap || !p.continues(earliest(p.held)); p.afterGap && length < 2*window {
			break
		}
		out = append(out, p.decide()...)
	}
	return out
}

// drain decides about all held lines, because no further one will help.
func (p *pacer) drain() (out []Line) {
	for len(p.held) > 0 {
		out = append(out, p.decide()...)
	}
	return out
}

// decide releases or skips the held lines, up to the last one that is on time.
func (p *pacer) decide() (out []Line) {
	origin, all := earliest(p.held), p.held
	isOnTime := func(l heldLine) bool { return l.origin.Sub(origin) <= p.tolerance() }
	first, last := slices.IndexFunc(all, isOnTime), len(all)-1
	for !isOnTime(all[last]) {
		last--
	}
	p.held, p.afterGap = all[last+1:], false
	switch {
	case p.continues(origin):
		first = 0
	case p.rateHz != 0 && all[last].At.Sub(all[first].At) < window:
		p.origin, p.mismatch = time.Time{}, p.describeMismatch(all)
		p.skip(last+1, p.mismatch)
		return nil
	default: // the loss may lie anywhere among the late lines at the start; a few of them are no fault of the writer
		if all[0].origin.Sub(origin) > 2*intervalTolerance {
			p.skip(first, p.describeMismatch(all))
		}
		all[first].AfterGap = true
	}
	released := all[first : last+1]
	p.origin = earliest(released[slices.IndexFunc(released, func(l heldLine) bool { return all[last].At.Sub(l.At) <= window }):])
	p.mismatch = nil
	for _, l := range released {
		l.At = l.At.Add(origin.Sub(l.origin))
		out = append(out, l.Line)
	}
	return out
}

func (p *pacer) continues(origin time.Time) bool { return origin.Sub(p.origin).Abs() <= p.tolerance() }

func (p *pacer) tolerance() time.Duration {
	if p.rateHz == 0 {
		return intervalTolerance
	}
	return sampleTolerance
}

func earliest(lines []heldLine) time.Time {
	return slices.MinFunc(lines, func(a, b heldLine) int { return a.origin.Compare(b.origin) }).origin
}

func (p *pacer) describeMismatch(lines []heldLine) error {
	first, last := lines[0], lines[len(lines)-1]
	elapsed := last.At.Sub(first.At)
	switch covered := elapsed - last.origin.Sub(first.origin); {
	case p.rateHz == 0:
		return ErrTooManyValues
	case elapsed < window && p.mismatch != nil:
		return p.mismatch
	case elapsed < window:
		return fmt.Errorf("its signal lasted under %s, which is too short to check rate_hz", window)
	default:
		return fmt.Errorf("the lines have about %.0f samples a second, and rate_hz is %d", float64(p.rateHz)*covered.Seconds()/elapsed.Seconds(), p.rateHz)
	}
}
