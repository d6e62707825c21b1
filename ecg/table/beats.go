package table

import (
	"errors"
	"math"

	"statnet/ecg"
)

const (
	// tolerance is how far, in microseconds, a beat may lie from the one before plus
	// its interval. Beyond it, beats are missing in between: the shortest missing
	// interval is 200 ms.
	tolerance = 100_000
	// late is how much later than usual a message may come before beats are missing.
	late = 3_000_000
	// maxTime bounds times, in microseconds: the year 2255, as float64 is exact.
	maxTime = 1 << 53
)

// Beats delivers the beats of the intervals, judged as the detector's are. Times
// are added to startUs; a list with dates begins there instead, unless startUs is 0.
//
// Intervals are taken as they are, not computed from times. Where beats are
// missing, or an interval is 0, a new segment begins. A segment's first interval
// counts: the beat that began it is delivered, too, so that a list of n
// intervals gives n of them.
func (t *Table) Beats(startUs int64, sink func(ecg.Beat) error) error {
	s := strap{start: startUs, sink: sink}
	p := placer{clock: t.clock, rebase: t.rebased(startUs)}
	list := func(yield func(interval) bool) { t.intervals(&p, yield) }
	if t.clock == timesCame {
		list = byArrival(list)
	}
	for x := range list {
		if x.cut && s.started {
			t.gaps++
		}
		used, err := s.put(x)
		if errors.Is(err, ecg.ErrTime) {
			t.refuse("its time does not rise")
			break
		}
		if err != nil {
			return err
		}
		if used || t.clock == timesOnly {
			t.used++
		} else {
			if t.unused++; x.rr == 0 {
				t.absent++
			}
		}
	}
	return t.err
}

// intervals yields those of all rows, placed by p. A row may have several, at one time.
func (t *Table) intervals(p *placer, yield func(interval) bool) {
	times := t.times
	if t.clock == timesOnly {
		times = &t.values
	}
	var held interval // one that the next row may flag
	for cells := range t.data {
		if cells == nil {
			p.cut = true
			continue
		}
		if len(cells) > t.width && !blank(cells[t.width:]) {
			t.refuseHeading(cells)
			t.refuse("more cells than in the lines before; perhaps a decimal comma between commas")
		}
		var at int64
		if times != nil {
			at = int64(t.time(cells, times))
		}
		p.cut, p.flag = p.cut || t.cut || t.timeline.jumped, t.flagged
		for _, v := range t.list(cells, &t.values) {
			ns := v * t.values.scale
			if math.IsNaN(ns) || t.clock == timesOnly {
				ns = 0 // nobody knows it
			}
			if ns < 0 || ns > 1e15 {
				t.refuse("column %d holds no interval", t.values.places[0]+1)
			}
			if t.err != nil {
				return
			}
			x := p.place(interval{at: at, rr: int64(math.Round(ns))})
			if t.clock == timesBegin && len(t.gapFlags) > 0 {
				if x, held = held.before(x, t.flagged), x; p.rows == 1 {
					continue
				}
				held.cut = held.cut && x.rr > 0
			}
			if !yield(x) {
				return
			}
		}
	}
	if held != (interval{}) && t.err == nil {
		yield(held)
	}
}

// before returns x without its length if it ends at a flagged beat, with which next begins:
// it then spans the gap.
func (x interval) before(next interval, flagged bool) interval {
	if flagged && next.at-next.rr/1000-x.at <= tolerance {
		x.rr, x.cut = 0, true
	}
	return x
}
