package table

import (
	"math"
	"time"
)

// Missing is a sample that was not recorded, as in package wfdb.
const Missing int32 = -1 << 31

// maxLost bounds the time without samples in a file, in microseconds.
const maxLost = 30 * microsPerDay

// Runs delivers the samples of an ECG in microvolts, and reports n missing samples by one call of gap.
// An error of either function ends it and is returned.
func (t *Table) Runs(sample func(int32) error, gap func(n int64) error) error {
	out := &signal{t: t, sample: sample, gap: gap}
	if t.values.inPackets() {
		t.readPackets(out)
	} else {
		t.readSamples(out)
	}
	return t.err
}

// readSamples delivers the samples of rows that hold one each.
func (t *Table) readSamples(out *signal) {
	p := pace{period: 1e9 / (t.rateHz * 1000), last: math.NaN()}
	if t.times != nil {
		p.grain = t.times.step() * t.times.scale / 1e3
		if back := -quantile(sorted(t.times.steps()), 0.002) * t.times.scale / 1e3; back > 0 && back < maxJitter {
			p.jitter = 4 * back
		}
	}
	defer out.endFlags()
	for cells := range t.data {
		v, n := t.sampleValue(cells), 0.0
		if t.hasTime(cells) { // else its time is that of the row above
			at := t.sampleTime(cells)
			if at < p.last-1e6 {
				t.warn("the time goes backwards at %s; the samples were joined without a gap", t.where(t.line))
			}
			n = p.skipped(at)
		} else if t.times != nil && math.IsNaN(p.last) {
			t.unused++ // above the first time
			continue
		}
		if p.since++; t.flagged && n == 0 {
			out.putFlagged(v)
			continue
		}
		if out.endFlags(); n > 0 {
			out.skip(n)
		} else if t.cut {
			out.skipUnknown()
		}
		out.put(v)
	}
}

// sampleValue reads a row's sample. Among whole numbers, -1,012 is a whole number too.
func (t *Table) sampleValue(cells [][]byte) float64 {
	v, p := t.value(cells, &t.values), t.values.places[0]
	if size := math.Abs(v); t.values.signed && size >= 1 && size < 1000 {
		if i := len(cells[p]) - 4; i > 0 && (cells[p][i] == ',' || cells[p][i] == '.') {
			return math.Round(1000 * v)
		}
	}
	return v
}

// sampleTime reads a row's time. The first one is the start of the ECG.
func (t *Table) sampleTime(cells [][]byte) float64 {
	first := !t.timeline.started
	at := t.time(cells, t.times)
	if first && t.dated() {
		t.start = time.UnixMicro(int64(at))
	}
	return at
}

// signal forwards samples and gaps. An error stops the reading of the table.
type signal struct {
	t      *Table
	sample func(int32) error
	gap    func(int64) error
	absent int64   // samples since the last one; at the end of a file they are none
	empty  int     // those of them that have a row
	lost   float64 // samples without rows, in all

	flagged int     // rows in a row that are flagged, although no time is missing
	held    float64 // the number of the first of them
}

// putFlagged takes the value of a flagged row. A single flagged row follows a
// gap. Several in a row are the gap, and their values are filler.
func (s *signal) putFlagged(v float64) {
	if s.flagged++; s.flagged == 1 {
		s.held = v
	}
}

// endFlags delivers the flagged rows.
func (s *signal) endFlags() {
	if s.flagged > 1 || s.flagged == 1 && math.IsNaN(s.held) {
		s.skip(float64(s.flagged))
	} else if s.flagged == 1 {
		s.skipUnknown()
		s.put(s.held)
	}
	s.flagged = 0
}

// put delivers a value as a sample, preceded by any pending gap.
func (s *signal) put(v float64) {
	t := s.t
	switch uv := v * t.values.scale; {
	case math.Abs(uv) > 1e9:
		t.refuse("column %d holds no ECG: an amplitude of more than 1000 V; if the unit is wrong, declare it with --unit", t.values.places[0]+1)
	case math.IsNaN(uv):
		s.absent, s.empty = s.absent+1, s.empty+1
	case t.err == nil:
		if s.absent > 0 {
			t.empty, s.empty = t.empty+s.empty, 0
			t.err, s.absent = s.gap(s.absent), 0
		}
		if t.used++; t.err == nil {
			t.err = s.sample(int32(math.Round(uv)))
		}
	}
}

// skip records n samples that have no row.
func (s *signal) skip(n float64) {
	if s.lost += n; s.lost*1e6/s.t.rateHz > maxLost {
		s.t.refuse("more than 30 days without samples before it")
		return
	}
	s.absent += int64(n)
	s.t.gaps++
}

// skipUnknown records a gap of unknown length, unless it precedes all samples.
func (s *signal) skipUnknown() {
	if s.t.used > 0 {
		s.skip(math.Round(unknownGap * s.t.rateHz / 1e6))
	}
}

// pace tracks the timestamps beside samples, in microseconds. Many rows may
// share one.
type pace struct {
	period float64 // from a sample to the next
	grain  float64 // from a time to the next
	jitter float64 // how far times may jump without a gap, if they also step back as those of packets do
	last   float64 // time; NaN before the first
	since  float64 // rows since the time changed
}

// skipped counts the samples that have no row before one with this time.
func (p *pace) skipped(at float64) (n float64) {
	if rows := math.Round((at-p.last)/p.period) - p.since; at-p.last > 1.5*max(p.period, p.grain)+p.jitter && rows >= 1 {
		n = rows
	}
	if at != p.last {
		p.last, p.since = at, 0
	}
	return n
}
