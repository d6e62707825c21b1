package table

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"slices"
)

// RateChange is the error for an ECG whose later times contradict the rate that its first ones give.
type RateChange struct {
	FirstHz, LaterHz float64
	Where            string // the last place with the first rate, e.g. "line 5002"
}

func (e *RateChange) Error() string {
	later := fmt.Sprintf("%.4g Hz", e.LaterHz)
	if !(e.LaterHz > 0 && e.LaterHz <= 2*maxRate) {
		later = "hardly advance"
	}
	return fmt.Sprintf("its times give %.4g Hz at first, but %s from about %s on; if the recorder's rate changes there, split the file; "+
		"if only the times are wrong, declare the rate with --rate", e.FirstHz, later, e.Where)
}

// A reading is contradicted if its duration differs from the span of its times by more than both of these.
const (
	spanShare  = 0.03
	spanMicros = 1e6
)

// spanCheck compares the duration of the delivered samples and gaps with the span of their times. It compares two
// points that are not late, so that neither a backlog at the start nor a stall at the end counts.
type spanCheck struct {
	points    int
	last      point
	isSetBack bool // the time has gone backwards, so there is no span

	longGaps, shortGaps float64 // their duration so far
	breaks              float64 // the same for those that are too long to be a stall
	run                 gapRun  // the last one, which shortGaps lacks

	start, end point
	steady     point // the last one up to which the times have kept the first rate
	stall      point // at which the rows behind end have last stalled or caught up
	isStalled  bool
}

// point is a bunch that was delivered. Times are in microseconds.
type point struct {
	sampled float64 // the duration of the samples before it
	lag     float64 // its time, less that duration and the gaps
	clock   float64 // its time, less the long gaps
	delay   float64 // its time, less that duration and the breaks
	line    uint32
}

// gapRun is a series of short gaps in quick succession. A rate that is too high turns each step of the times into
// one, so a long run is no loss of samples.
type gapRun struct {
	from, to float64 // as [point.sampled]
	gaps     float64 // their duration
}

func (r gapRun) lost() float64 {
	if r.to-r.from >= spanMicros {
		return 0
	}
	return r.gaps
}

// addGap takes a gap of n samples behind the last bunch.
func (c *spanCheck) addGap(n, period float64) {
	const longestShortGap, longestStall = 2 * slight, 3 * lookahead
	const quickSuccession = 4.5 // samples; those that are lost at random leave longer stretches
	at, duration := c.last.sampled, float64(n*period)
	if duration > longestStall {
		c.breaks += duration
	}
	switch {
	case duration > longestShortGap:
		c.longGaps += duration
	case at-c.run.to > quickSuccession*period:
		c.shortGaps, c.run = c.shortGaps+c.run.lost(), gapRun{at, at, duration}
	default:
		c.run.to, c.run.gaps = at, c.run.gaps+duration
	}
}

// add takes the time of the next bunch, and the duration of the samples before it.
func (c *spanCheck) add(at, sampled float64, line uint32) {
	clock := at - c.longGaps
	step := (clock - c.last.clock) - (sampled - c.last.sampled)
	p := &c.last
	p.sampled, p.clock, p.delay, p.line = sampled, clock, at-sampled-c.breaks, line
	p.lag = clock - sampled - c.shortGaps - c.run.lost()
	if c.points++; c.points == 1 {
		c.start, c.end, c.steady = *p, *p, *p
	}
	isEarly := sampled <= 2*lookahead || c.points <= 2*minAhead
	if isEarly && p.lag < c.start.lag {
		c.start = *p
	}
	if since := sampled - c.steady.sampled; since >= spanMicros && math.Abs(p.lag-c.steady.lag) <= since*spanShare/2 {
		c.steady = *p
	}
	c.followEnd(p, step)
}

// followEnd moves the end to a point, unless that is late because of a stall which may still be made up.
// step is by how much its time has advanced more than the samples.
func (c *spanCheck) followEnd(p *point, step float64) {
	isLate := p.delay-c.end.delay > maxJitter
	isNewStall := !c.isStalled || step > maxJitter
	isCatchingUp := p.delay < c.stall.delay-maxJitter
	isLasting := p.delay > c.stall.delay+maxJitter || p.sampled-c.stall.sampled > lookahead
	switch {
	case isLate && (isNewStall || isCatchingUp):
		c.stall, c.isStalled = *p, true
	case !isLate, isLasting: // a copy of the whole point would wait for the stores
		c.end, c.isStalled = point{sampled: p.sampled, lag: p.lag, clock: p.clock, delay: p.delay, line: p.line}, false
	}
}

// reportRateChange refuses a rate that the times give and then contradict. A declared rate gets a caution.
func (t *Table) reportRateChange(f *Facts) {
	switch change := t.span.rateChange(t); {
	case change == nil:
	case t.timesGiveRate:
		f.RateChange = change
	case t.confirmed:
		f.caution("from about %s on the times do not fit the declared rate; if the recorder's rate changes there, later heart rates are wrong", change.Where)
	}
}

// rateChange returns how the times contradict the rate of a table, or nil.
func (c *spanCheck) rateChange(t *Table) *RateChange {
	excess, sampled := math.Abs(c.end.lag-c.start.lag), c.end.sampled-c.start.sampled
	if c.isSetBack || excess <= max(spanShare*sampled, spanMicros) {
		return nil
	}
	from := c.steady
	if c.end.sampled-from.sampled < 2*spanMicros { // the times have returned to the first rate
		from = c.start
	}
	laterHz := t.rateHz * (c.end.sampled - from.sampled) / (c.end.clock - from.clock)
	return &RateChange{FirstHz: t.rateHz, LaterHz: laterHz, Where: t.where(int(from.line))}
}

// duration matches a length of time, such as "5 min" or "two hours", but neither the unit
// "1/128 s" nor the sampling period "0.004 sec".
var duration = regexp.MustCompile(`(?i)((?:^|[^\pL\d/.,]|\D,)(?:\d{1,3}(?:[.,]\d)?|one|two|three|four|five|six|ten|fifteen|twenty|thirty|sixty)[ _-]*)` +
	`(?:s|se[ck]s?|seconds?|sekunden?|min\pL*|h|hrs?|hours?|std|stunden?|heures?|horas?)($|[^\pL\d/])`)

// withoutDurations returns the last lines above the data as they describe the columns. A duration is
// no unit, so it is masked. A title that names one is left out, with what stands above it.
func withoutDurations(above [][][]byte) (headings [][][]byte) {
	for i := max(len(above)-2, 0); i < len(above); i++ {
		line, text := slices.Clone(above[i]), bytes.Join(above[i], []byte(" "))
		if !duration.Match(text) || fractionIn(string(text)) != "" {
			headings = append(headings, line)
			continue
		}
		isSplit := !slices.ContainsFunc(line, duration.Match) // by blanks that separate the columns
		for p, cell := range line {
			line[p] = duration.ReplaceAll(cell, []byte("$1?$2")) // the number still tells columns apart
		}
		isAboveHeadings := i+1 < len(above) && slices.ContainsFunc(above[i+1], isHeading)
		isLoneTitle := blank(line[1:]) && (isAboveHeadings || !declaresSeries(line[0]))
		if isSplit || isLoneTitle {
			headings = nil
		} else {
			headings = append(headings, line)
		}
	}
	return headings
}

// declaresSeries reports whether a cell names a signal or a unit, as "RR" and "beat time (ms)" do.
func declaresSeries(cell []byte) bool {
	r, u := meaningOf(cell)
	isSignal := r != unknown && r != isTime
	return isSignal || u != "" || longUnitIn(cell) != ""
}
