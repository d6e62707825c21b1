package table

import (
	"math"
	"slices"
)

// clock is what the times beside intervals mean, as the user is told.
type clock string

const (
	noTimes    clock = "no times"
	timesEnd   clock = "with the times of the beats"        // that end the intervals
	timesBegin clock = "with the times of the beats before" // that begin them
	timesCame  clock = "with times of arrival"              // of a strap's messages: late, and for several intervals at once
	timesOnly  clock = "times"                              // no intervals: they lie between the times
)

// excelEpoch is day 0 of spreadsheets, 30 December 1899, before 1970.
const excelEpoch = 25_569 * 86_400e9 // nanoseconds

// isDate reports whether times in that unit would begin between 2001 and 2096.
func (c *column) isDate(u unit) bool {
	i := slices.IndexFunc(c.sample, func(v float64) bool { return v == v })
	if c.layout != "" || i < 0 {
		return c.dated
	}
	ns := c.sample[i] * in[u]
	if u == "d" {
		ns -= excelEpoch
	}
	return ns > 1e18 && ns < 4e18
}

// measure finds the unit of numeric times beside intervals: that in which they last about
// as long as these, or in which they are dates, if their steps are more even than a heart's.
func (c *column) measure(rr *column) {
	if c.unit == "" {
		typical, best := c.step()/(at(sorted(rr.sample), 0.5)*rr.scale), math.Inf(1)
		for _, u := range []unit{"s", "ms", "us", "ns", "d"} {
			off := math.Abs(math.Log(typical * in[u]))
			if c.isDate(u) && c.even() {
				off = -1
			}
			if off < best {
				c.unit, best = u, off
			}
		}
	}
	c.scale = in[c.unit]
}

// filledBy is the share of the steps in time that the intervals since the one before fill,
// but for half or double.
func (c *column) filledBy(rr *column) (share float64, steps int) {
	last, sum, filled := math.NaN(), 0.0, 0
	for i, at := range c.sample {
		if v := rr.sample[i] * rr.scale; v == v {
			sum += v
		}
		if at != at || i+1 < len(c.sample) && c.sample[i+1] == at {
			continue // more came with it
		}
		if d := (at - last) * c.scale; d == d && sum > 0 {
			if steps++; d >= sum/2 && d <= 2*sum {
				filled++
			}
		}
		last, sum = at, 0
	}
	return float64(filled) / float64(max(steps, 1)), steps
}

// clockOf finds out what times mean beside intervals.
func (c *column) clockOf(rr *column) clock {
	off := func(shift int) float64 { // of an interval from the step in time beside it
		var all []float64
		for i := 1; i < len(c.sample); i++ {
			all = append(all, math.Abs((c.sample[i]-c.sample[i-1])*c.scale-rr.sample[i-shift]*rr.scale)/1e3)
		}
		return at(sorted(all), 0.49)
	}
	ends, begins := off(0), off(1)
	switch {
	case !rr.oneARow() || min(ends, begins) > min(tolerance, 3*c.jitter()+rounding):
		return timesCame
	case begins < ends:
		return timesBegin
	}
	return timesEnd
}

// rounding is the most by which rounded times of beats and their intervals differ, in microseconds.
const rounding = 8000

// jitter is the usual distance of the steps in time from their median, in microseconds. A strap
// that reports once a second has steps that are closer to each other than to the intervals.
func (c *column) jitter() float64 {
	var steps []float64
	for i := 1; i < len(c.sample); i++ {
		steps = append(steps, (c.sample[i]-c.sample[i-1])*c.scale/1e3)
	}
	usual := at(sorted(steps), 0.5)
	for i, step := range steps {
		steps[i] = math.Abs(step - usual)
	}
	return at(sorted(steps), 0.49)
}

// rate is that of samples with these times, 0 if they do not tell. Many samples may
// share a time: all those of a second.
func (c *column) rate() float64 {
	periods, steady := c.periods()
	if !steady {
		return 0
	}
	typical, sum, n := at(periods, 0.5), 0.0, 0.0
	for _, p := range periods {
		if math.Abs(p-typical) < 0.03*typical {
			sum, n = sum+p, n+1
		}
	}
	units := []unit{"s", "ms", "us", "ns", "d"}
	if i := slices.IndexFunc(units, c.isDate); c.unit != "" {
		units = []unit{c.unit}
	} else if i >= 0 && !(units[i] == "d" && whole(c.sample)) { // whole days are no times of samples
		units = units[i : i+1]
	} else if !c.even() {
		units = units[:1] // or they are those of heartbeats
	}
	for _, u := range units {
		hz := 1e9 * n / (sum * in[u])
		if !(hz >= 0.99*minRate && hz <= 1.01*maxRate) {
			continue
		}
		c.unit, c.scale = u, in[u]
		if near := math.Round(hz); math.Abs(near-hz) < 0.0005*hz {
			return near
		}
		return hz
	}
	return 0
}

// periods returns the times from a sample to the next, sorted. They are not steady if they are
// those at which packets arrived, and vary too much to give a rate.
func (c *column) periods() (_ []float64, steady bool) {
	var times, rows []float64 // where the time changes
	for i, at := range c.sample {
		if n := len(times); at == at && (n == 0 || at != times[n-1]) {
			times, rows = append(times, at), append(rows, float64(i))
		}
	}
	if len(rows) > 2 && rows[1] > rows[0]+1 {
		times, rows = times[1:], rows[1:] // there were more before the first row
	}
	// Times are rounded, and some are missing: over a few rows, neither matters.
	periods := periodsOf(times, rows, min(32, len(times)/16+1))
	if len(c.sample) == len(c.rows) {
		return periods, true
	}
	if single := periodsOf(times, rows, 1); exact(single) {
		return single, true // many packets may be missing
	}
	return periods, at(periods, 0.6)-at(periods, 0.1) < 0.02*at(periods, 0.5)
}

// periodsOf returns the times from a sample to the next, each over a few times, sorted.
func periodsOf(times, rows []float64, few int) (periods []float64) {
	for i := few; i < len(times); i++ {
		periods = append(periods, (times[i]-times[i-few])/(rows[i]-rows[i-few]))
	}
	slices.Sort(periods)
	return periods
}

// exact reports sorted periods that are alike, except where whole packets are missing.
func exact(periods []float64) bool {
	typical := at(periods, 0.5)
	return !slices.ContainsFunc(periods, func(p float64) bool { return math.Abs(p-typical) > 0.01*typical && p < 1.9*typical })
}

// even reports steps that are alike but for rounding, as those of samples.
func (c *column) even() bool {
	steps, grain := sorted(c.steps()), 0.0
	if whole(c.sample) {
		grain = 1
	}
	return at(steps, 0.5)-at(steps, 0.25) <= max(grain, 0.002*at(steps, 0.5))
}

// dated reports whether the times of intervals name a day: as text, as the time since
// 1970, or as a spreadsheet's days.
func (t *Table) dated() bool { return t.times != nil && t.times.isDate(t.times.unit) }

// rebased reports times that count from the first beat: those of a day without its date,
// and dates if the list is to begin at another time.
func (t *Table) rebased(startUs int64) bool {
	return t.times != nil && (t.dated() && startUs != 0 || !t.dated() && (t.times.layout != "" || t.times.unit == "d"))
}

// time reads a row's time in whole microseconds from a column of times.
func (t *Table) time(cells [][]byte, c *column) float64 {
	us := math.Round(t.value(cells, c) * c.scale / 1e3)
	if c.unit == "d" && c.isDate("d") { // local, as dates without a zone
		us = fromLocal(us - excelEpoch/1e3)
	}
	if math.IsNaN(us) {
		t.refuse("column %d holds no time", c.places[0]+1)
		return 0
	}
	if math.Abs(us) > maxTime || us < 0 && c.isDate(c.unit) || t.timeline.shift > maxTime {
		t.refuse("column %d holds a time outside the years 1970 to 2255", c.places[0]+1)
		return 0
	}
	shift := t.timeline.shift
	if us = t.timeline.follow(c, us); t.timeline.jumped {
		t.warn("the clock changes by an hour at %s; if summer time begins or ends there, set TZ to the time zone of the recording, which needs dates in the file", t.where(t.line))
	} else if t.timeline.shift-shift == microsPerHour {
		t.warn("summer time ends at %s; the times of this recording may be an hour late", t.where(t.line))
	}
	return us
}
