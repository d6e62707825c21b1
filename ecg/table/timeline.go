package table

import (
	"bytes"
	"math"
	"strings"
	"time"
)

// Spans of time, in microseconds.
const (
	microsPerMinute = 60 * 1_000_000
	microsPerHour   = 60 * microsPerMinute
	microsPerDay    = 24 * microsPerHour
	// unknownGap stands for a gap whose length the file does not give. It is longer than an interval.
	unknownGap = 5_000_000
)

// timeline keeps a column's times continuous where the recorder's clock is not:
// at midnight, at a change of summer time, and when a logger restarts.
type timeline struct {
	restart bool // a repeated heading precedes the next time

	jumped  bool // the last time is an hour off, and the local time zone does not explain it
	setBack bool // the clock went back by an hour, and the times after it were moved

	started      bool
	local, ofDay bool    // see [column.isLocal] and [column.isTimeOfDay]
	plainFrom    float64 // no local time occurs twice in the second that begins then
	last, shift  float64 // microseconds
}

// follow returns the continuous time for the next timestamp of c, in
// microseconds.
func (l *timeline) follow(c *column, us float64) float64 {
	if !l.started {
		l.local, l.ofDay, l.plainFrom = c.isLocal(), c.isTimeOfDay(), math.NaN()
	}
	local, ofDay, twice := l.local, l.ofDay, false
	if local && !(us >= l.plainFrom && us <= l.plainFrom+1e6) {
		first, second := occurrences(us)
		if a, b := occurrences(us + 1e6); first == second && a == b {
			l.plainFrom = us
		}
		switch twice = first != second; {
		case !l.started && c.setBack, l.started && first+l.shift > l.last-microsPerMinute:
			us = first
		case l.started:
			us = second
		}
	}
	if l.jumped = false; l.started && ofDay && us+l.shift < l.last-microsPerDay/2 {
		l.shift += microsPerDay
	}
	switch step := us + l.shift - l.last; {
	case !l.started:
	case (local || ofDay) && withinAMinute(step+microsPerHour):
		l.shift, l.setBack, l.jumped = l.shift+microsPerHour, true, !twice
	case local || ofDay:
		l.jumped = withinAMinute(step - microsPerHour)
	case l.restart && step <= 0 && !c.isDate(c.unit):
		l.shift += unknownGap - step
	}
	l.started, l.restart, l.last = true, false, us+l.shift
	return l.last
}

// lastSecond spares the rows of one second the parsing of their date, which takes longer than all else.
type lastSecond struct {
	of       *column
	cell     []byte  // the last one that was parsed
	from, to int     // its decimals; equal if it has none
	us       float64 // its time without them
}

// remember takes a cell and its time. [time.Time.Sub] rounds times before 1970 up and clips those after 2262.
func (s *lastSecond) remember(c *column, cell []byte, us float64) {
	colon := max(bytes.IndexByte(cell, ':'), 0)
	s.of, s.from, s.to = c, 0, 0
	if i := bytes.IndexAny(cell[colon:], ".,"); i > 0 && us > 0 && us < maxTime {
		s.cell, s.from, s.us = append(s.cell[:0], cell...), colon+i+1, float64(int64(us)/1e6*1e6)
		s.to = len(cell) - len(bytes.TrimLeft(cell[s.from:], "0123456789"))
	}
}

// read returns the time of a cell that differs from the last one only in its decimals.
func (s *lastSecond) read(c *column, cell []byte) (us float64, ok bool) {
	if c != s.of || s.from == s.to || len(cell) != len(s.cell) {
		return 0, false
	}
	if !bytes.Equal(cell[:s.from], s.cell[:s.from]) || !bytes.Equal(cell[s.to:], s.cell[s.to:]) {
		return 0, false
	}
	micros, place := uint32(0), uint32(1e6)
	for _, digit := range cell[s.from:s.to] {
		if place /= 10; !isDigit(digit) {
			return 0, false
		}
		micros += place * uint32(digit-'0')
	}
	return s.us + float64(micros), true
}

// withinAMinute reports whether us is a normal step between rows. It allows for
// the rounding of a spreadsheet's fractional days.
func withinAMinute(us float64) bool { return us > -1000 && us < microsPerMinute }

// isLocal reports whether the column holds dates without a time zone.
func (c *column) isLocal() bool {
	return c.dated && !c.utc && !strings.Contains(c.layout, "07") || c.layout == "" && c.unit == "d" && c.isDate("d")
}

// isTimeOfDay reports whether the column's times restart at midnight.
func (c *column) isTimeOfDay() bool {
	return c.layout != "" && !c.dated || c.layout == "" && c.unit == "d" && !c.isDate("d")
}

// occurrences returns the Unix times at which the local clock reads as it does
// at us. They differ in the hour that is repeated when summer time ends.
func occurrences(us float64) (first, second float64) {
	t := time.UnixMicro(int64(us))
	_, offset := t.Zone()
	begin, end := t.ZoneBounds()
	if !begin.IsZero() && t.Sub(begin) < 3*time.Hour {
		if _, before := begin.Add(-time.Second).Zone(); t.Sub(begin).Seconds() < float64(before-offset) {
			return us - float64(float64(before-offset)*1e6), us
		}
	}
	if !end.IsZero() && end.Sub(t) < 3*time.Hour {
		if _, after := end.Zone(); offset > after && end.Sub(t).Seconds() <= float64(offset-after) {
			return us, us + float64(float64(offset-after)*1e6)
		}
	}
	return us, us
}

// fromLocal converts microseconds since 1970 on the local clock to Unix microseconds.
func fromLocal(us float64) float64 {
	if !(math.Abs(us) <= maxTime) {
		return us
	}
	t := time.UnixMicro(int64(us)).UTC()
	return float64(time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), t.Nanosecond(), time.Local).UnixMicro())
}
