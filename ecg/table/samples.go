package table

import (
	"math"
	"time"
)

// Missing is a sample that was not recorded, as in package wfdb.
const Missing int32 = -1 << 31

// maxLost bounds the time without samples in a file, in microseconds.
const maxLost = 30 * microsPerDay

// Samples delivers the samples of an ECG in microvolts; an error of sink ends it and
// is returned.
func (t *Table) Samples(sink func(int32) error) error {
	return t.Runs(sink, func(n int64) (err error) {
		for ; n > 0 && err == nil; n-- {
			err = sink(Missing)
		}
		return err
	})
}

// Runs is Samples with one call of gap for n missing samples.
func (t *Table) Runs(sink func(int32) error, gap func(n int64) error) error {
	p := pace{period: 1e9 / (t.rateHz * 1000), last: math.NaN()}
	if t.times != nil {
		p.grain = t.times.step() * t.times.scale / 1e3
	}
	absent := int64(0) // at the end of a file they are no samples
	for cells := range t.data {
		uv := t.value(cells, &t.values) * t.values.scale
		if t.times != nil && has(cells, t.times.places[0]) { // else its time is that of the row above
			at := t.time(cells, t.times)
			if math.IsNaN(p.last) && t.dated() {
				t.start = time.UnixMicro(int64(at))
			}
			absent += p.skipped(at)
		} else if t.times != nil && math.IsNaN(p.last) {
			t.unused++ // above the first time
			continue
		}
		p.since++
		switch {
		case p.lost > maxLost:
			t.refuse("more than 30 days without samples before it")
		case math.Abs(uv) > 1e9:
			t.refuse("column %d holds no ECG: more than 1000 V", t.values.places[0]+1)
		case math.IsNaN(uv):
			absent++
		case t.err == nil:
			t.err = deliver(absent, uv, sink, gap)
			t.used++
			absent = 0
		}
	}
	return t.err
}

// deliver passes a sample on, behind those that were not recorded.
func deliver(absent int64, uv float64, sink func(int32) error, gap func(int64) error) error {
	if absent > 0 {
		if err := gap(absent); err != nil {
			return err
		}
	}
	return sink(int32(math.Round(uv)))
}

// pace follows the times beside samples, in microseconds. Many rows may share one.
type pace struct {
	period float64 // from a sample to the next
	grain  float64 // from a time to the next
	last   float64 // time; NaN before the first
	since  float64 // rows since the time changed
	lost   float64 // time without rows, in all
}

// skipped counts the samples that have no row before one with this time.
func (p *pace) skipped(at float64) (n int64) {
	if rows := math.Round((at-p.last)/p.period) - p.since; at-p.last > 1.5*max(p.period, p.grain) && rows >= 1 {
		n, p.lost = int64(rows), p.lost+rows*p.period
	}
	if at != p.last {
		p.last, p.since = at, 0
	}
	return n
}
