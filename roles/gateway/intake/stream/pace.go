package stream

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	// window is how long lines are held to compare their values with their times, and twice that after a gap.
	window = 10 * time.Second

	// A line is on time within these bounds. That of an ECG allows for a sampling rate that is off by 2 %, and that of
	// intervals for a line that is written a beat late.
	sampleTolerance, intervalTolerance = window / 50, 1500 * time.Millisecond

	// minCoverage is the share of the time that intervals must add up to, unless they are on time for a window.
	minCoverage = 0.8

	maxHeld = 1 << 15 // lines, whose times may stand still
)

var errBurst = errors.New("it came with more values than time had passed, so their times are not known")

// pacer holds lines back until their times confirm that none is missing, and that the values have the stated rate.
//
// A line's origin is its time minus the span of all values so far. It would be constant if every line were written at
// once. Since a line can be late but never early, the earliest origin of a window is the true one:
//
//	origins return to that of the last window   the lines were only delayed, and continue the signal
//	they stay at another one for a window       lines are missing, and the signal goes on after a gap
//	they keep moving                            the values contradict the times, and are skipped
//
// Times without jitter also show a loss of ECG that is within the tolerance; see [pacer.findLoss].
type pacer struct {
	rateHz int // 0 for intervals
	skip   func(lines int, cause error)

	held   []heldLine
	newest heldLine
	total  time.Duration
	jitter time.Time // when a line last made up for the lateness of another

	origin   time.Time // of the lines that were released last; zero if lines were skipped since
	afterGap bool      // the held lines do not return to it
	mismatch error     // for which lines were skipped since
}

type heldLine struct {
	Line
	origin    time.Time
	step      float64 // from the previous origin, in spans of a line
	wasSteady bool    // the previous line had no step
}

// add takes the next line, and returns those that are confirmed, with the times at which they were measured.
func (p *pacer) add(l Line) (out []Line) {
	late := (l.At.Sub(p.newest.At) - l.Span).Truncate(2 * time.Millisecond) // times may be rounded
	step := float64(late) / float64(min(l.Span, cmp.Or(p.newest.Span, l.Span)))
	if step < -0.03 { // more than a small error of the rate explains
		p.jitter = l.At
	}
	if len(p.held) == maxHeld || l.At.Sub(p.newest.At) > 2*window {
		out = p.drain()
	}
	for p.findLoss(); len(p.held) > 0; out = append(out, p.decide()...) {
		length := p.newest.At.Sub(p.held[0].At)
		if length < window {
			break
		}
		if p.afterGap = p.afterGap || !p.continues(earliest(p.held)); p.afterGap && length < 2*window {
			break
		}
	}
	p.total += l.Span
	p.newest = heldLine{l, l.At.Add(-p.total), step, math.Abs(p.newest.step) < 0.25}
	p.held = append(p.held, p.newest)
	return out
}

// findLoss begins a gap at the last held line if that is half a line late, and neither the next line nor a recent one
// has shown jitter. A splice would give a false interval. The lost time is taken out of the origins, so that the
// lines around it still confirm their rate, unless every line is late. A line of intervals is often that late, because
// it is written once a second, and a splice leaves its intervals true.
func (p *pacer) findLoss() {
	n := len(p.held) - 1
	if n < 0 || p.rateHz == 0 || p.held[n].step < 0.5 || p.newest.At.Sub(p.jitter) < window {
		return
	}
	last := &p.held[n]
	if last.AfterGap = true; last.wasSteady && n > 0 {
		p.total += last.origin.Sub(p.held[n-1].origin)
		last.origin = p.held[n-1].origin
	}
}

// drain decides about all held lines, because no further one will help.
func (p *pacer) drain() (out []Line) {
	for p.findLoss(); len(p.held) > 0; {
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
	case all[last].At.Sub(all[first].At) < window && (p.rateHz != 0 || coverage(all) < minCoverage):
		p.origin, p.mismatch = time.Time{}, p.describeMismatch(all)
		p.skip(last+1, p.mismatch)
		return nil
	default: // the loss may lie anywhere among the late lines at the start; a few of them are no fault of the writer
		if all[0].origin.Sub(origin) > 2*intervalTolerance {
			p.skip(first, errBurst)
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

// coverage returns the span of the values that follow the first line, as a share of the time that has passed.
func coverage(lines []heldLine) float64 {
	first, last := lines[0], lines[len(lines)-1]
	return 1 - last.origin.Sub(first.origin).Seconds()/last.At.Sub(first.At).Seconds()
}

func (p *pacer) describeMismatch(lines []heldLine) error {
	switch {
	case lines[len(lines)-1].At.Sub(lines[0].At) < window:
		return cmp.Or(p.mismatch, fmt.Errorf("its signal lasted under %s, which is too short to check it against its times", window))
	case p.rateHz == 0:
		return fmt.Errorf("the intervals cover %.0f %% of the time: they are not in ms, or many are missing", 100*coverage(lines))
	}
	return fmt.Errorf("the lines have about %.0f samples a second, and rate_hz is %d: correct it, unless lines are lost", float64(p.rateHz)*coverage(lines), p.rateHz)
}
