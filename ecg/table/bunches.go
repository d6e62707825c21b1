package table

import (
	"math"
	"slices"
)

// bunchQueue finds the gaps in an ECG whose times may be those of arrival. The lag of a sample is
// its time less the duration of the samples before it. A delay raises the lag until later rows make
// it up, whereas lost samples raise it for good:
//
//	lag │   ╷           ╷       ┌─────┴────
//	    │───┴───────────┴───────┘
//	      delay       delay    gap  delay
//
// The queue therefore holds rows back until it has seen the floor of the lags that follow them.
// Times are in microseconds.
type bunchQueue struct {
	out    *signal
	period float64 // from a sample to the next, on the clock of the times
	fitted bool    // the period has been fitted to the first rows

	held    []sample
	bunches []bunch   // of the held samples
	passed  float64   // samples before the held ones
	level   float64   // the floor of the lags before them; NaN at the start
	longest float64   // the longest delay in the last pass
	row     float64   // of the last bunch that was passed
	scratch []float64 // for sorting
}

// bunch is a run of rows that were stamped together, such as a packet or the backlog of a stall.
// With the times of measurement, each row is one.
type bunch struct {
	stamp          // the last one, which is the least late
	first  int     // index among the held samples
	size   int     // samples
	stamps int     // rows with a time
	lag    float64 // of the stamp, at the queue's period
	floor  float64 // the least lag from here on
}

const (
	// A delay must be made up within lookahead microseconds or minAhead bunches, whichever is longer.
	lookahead, minAhead = 10_000_000, 24
	// maxBunch bounds the samples of a bunch, and with that the queue's memory.
	maxBunch = 1 << 15
	// drift is the share by which the lag may rise or fall because the period is not exact.
	drift = 0.001
)

// push implements gapFinder.
func (q *bunchQueue) push(values []float64, at float64, m mark) {
	timed := !math.IsNaN(at)
	if !timed && len(q.bunches) == 0 { // no time precedes them
		q.out.putRow(values, 0, m)
		return
	}
	if n := len(q.bunches); n > 0 && at < q.bunches[n-1].at && q.isSetBack(at) {
		q.out.t.noteSetBack(int(m.line))
		q.flush()
	}
	if q.beginsBunch(at, m) {
		q.begin()
	}
	b := &q.bunches[len(q.bunches)-1]
	if timed {
		b.stamp, b.stamps = stamp{row: q.passed + float64(len(q.held)), at: at}, b.stamps+1
	}
	b.size += len(values)
	for _, v := range values {
		q.held = append(q.held, sample{})
		s := &q.held[len(q.held)-1] // filling it in place is several times faster than copying it
		s.value, s.line, s.cut, s.flagged, m = v, m.line, m.cut, m.flagged, mark{line: m.line}
	}
}

// isSetBack reports whether a time steps back to well below all held lags. It makes up no delay then:
// the clock was set, or rows are repeated.
func (q *bunchQueue) isSetBack(at float64) bool {
	const least, history = 50_000, 2e6
	if float64(len(q.held))*q.period < history || !(at < q.bunches[len(q.bunches)-1].at-least) {
		return false
	}
	lag := stamp{row: q.passed + float64(len(q.held)), at: at}.lag(q.period)
	return !slices.ContainsFunc(q.bunches, func(b bunch) bool { return b.stamp.lag(q.period) < lag+least })
}

func (q *bunchQueue) beginsBunch(at float64, m mark) bool {
	if len(q.bunches) == 0 {
		return true
	}
	last := &q.bunches[len(q.bunches)-1]
	if last.size >= maxBunch {
		return true
	}
	return at-last.at >= q.period/2 || m.cut && !math.IsNaN(at)
}

// begin adds an empty bunch, after it has passed on the older half of a full queue.
func (q *bunchQueue) begin() {
	if ahead := int(lookahead / q.period); len(q.held) >= 2*ahead && len(q.bunches) >= 2*minAhead {
		n := len(q.bunches) - minAhead
		for len(q.held)-q.bunches[n-1].first < ahead {
			n--
		}
		q.pass(n)
	}
	n := len(q.bunches)
	q.bunches = append(q.bunches, bunch{})
	if q.bunches[n].first = len(q.held); n > 0 {
		q.bunches[n].stamp = q.bunches[n-1].stamp // until a row has a time
	}
}

// flush implements gapFinder.
func (q *bunchQueue) flush() {
	if len(q.bunches) > 0 {
		q.pass(len(q.bunches))
	}
	q.level = math.NaN()
}

// pass delivers at least the first n bunches, and the gaps among them.
func (q *bunchQueue) pass(n int) {
	if !q.fitted {
		q.fitPeriod()
	}
	d := q.measureDelays()
	q.reportDelays(d)
	d.longest, q.longest = max(d.longest, q.longest), d.longest // the level stems from the last pass
	i := 0
	for i < n {
		b := &q.bunches[i]
		q.level += float64(drift * q.period * (b.row - q.row))
		mayRise := b.floor-q.level > q.period/2 // no noise is less
		if mayRise && d.all == nil {
			q.rankDelays(&d)
		}
		if q.row = b.row; mayRise && b.floor-q.level > d.noise(b, len(q.bunches)-i) {
			i = q.passRise(i, d)
			continue
		}
		q.deliver(q.bunches[i:i+1], 0)
		if !(q.level < b.lag) {
			q.level = b.lag
		} else if q.level < b.lag-d.longest {
			q.level = b.lag - d.longest
		}
		i++
	}
	q.drop(i)
}

// passRise delivers the bunches from i on, before which the lag rises for good, up to the first one
// that surely follows the rise. It returns the index of the next.
func (q *bunchQueue) passRise(i int, d delays) int {
	after := q.firstBehindRise(i, d)
	floor := q.bunches[after].floor
	rise := floor - q.level
	q.level, q.row = floor, q.bunches[after].row
	for ; i < after && q.bunches[i].floor < floor-d.usual; i++ { // too early to follow the rise
		q.deliver(q.bunches[i:i+1], 0)
	}
	t, span := q.out.t, q.bunches[i:after+1]
	isLast := after == len(q.bunches)-1 // no row is left to make up a stall
	unfinished := isLast && rise < lookahead && d.isBacklog(&q.bunches[after])
	switch {
	case rise <= d.shortestGap(), unfinished:
		if rise > slight {
			t.caution("from %s on the times stay %s later; that is read as a delay, but samples may be missing there", q.where(i), spellMicros(rise))
		}
		q.deliver(span, 0)
	case rise <= slight:
		q.deliver(span, q.lose(d.samplesIn(rise, t.rateHz)))
	default:
		if d.splitsAPacket(rise, span) {
			t.caution("from %s on the times stay %s later, which is no whole number of packets; that is read as a gap, but may be a delay", q.where(i), spellMicros(rise))
		}
		q.deliverGap(i, after, q.lose(d.samplesIn(rise, t.rateHz)), d)
	}
	return after + 1
}

// lose counts n samples without a row as time that was read, and returns n.
func (q *bunchQueue) lose(n float64) float64 {
	t := q.out.t
	t.span.addGap(n, 1e6/t.rateHz)
	return n
}

// firstBehindRise returns the first bunch from i on whose lag is unlikely to be yet another delay.
// Without one, it gives up after a second and a dozen bunches.
func (q *bunchQueue) firstBehindRise(i int, d delays) int {
	const unlikely = 0.002
	chance := 1.0
	for k := i; k < len(q.bunches); k++ {
		b := &q.bunches[k]
		late := b.lag - q.level - d.shortfall(b)
		chance *= d.chanceOf(late)
		waited := float64(b.first-q.bunches[i].first) * q.period
		switch {
		case q.held[b.first].cut:
			return k
		case d.isCatchingUp(b): // samples may be lost anywhere in a backlog
		case chance < unlikely && late > d.shortestGap():
			return k
		case k-i >= minAhead/2 && waited >= 1e6:
			return k
		}
	}
	return len(q.bunches) - 1
}

// deliverGap passes on a gap that lies before one of the bunches from i to after, or anywhere within the
// last if that is a backlog. The samples in question join the gap, so that no interval can span it.
func (q *bunchQueue) deliverGap(i, after int, missing float64, d delays) {
	last, t := q.bunches[after], q.out.t
	unplaced, placed := last.first-q.bunches[i].first, q.bunches[after:after+1]
	if d.isBacklog(&last) && !q.held[last.first].cut {
		unplaced, placed = unplaced+last.size, nil
	}
	if t.unplaced += unplaced; unplaced > 0 {
		t.caution("the times do not show where exactly samples are missing, first near %s; the samples in question are left out", q.where(i))
	}
	if missing += float64(unplaced); placed == nil {
		q.out.putGap(missing, q.held[last.first].line)
	}
	q.deliver(placed, missing)
}

// deliver passes on bunches behind that many missing samples.
func (q *bunchQueue) deliver(bunches []bunch, missing float64) {
	t := q.out.t
	for i := range bunches {
		t.span.add(bunches[i].at, bunches[i].row*1e6/t.rateHz, q.held[bunches[i].first].line)
		for _, s := range q.held[bunches[i].first:][:bunches[i].size] {
			q.out.putSample(s, missing)
			missing = 0
		}
	}
}

// drop forgets the first n bunches.
func (q *bunchQueue) drop(n int) {
	last := q.bunches[n-1]
	samples := last.first + last.size
	q.held, q.passed = append(q.held[:0], q.held[samples:]...), q.passed+float64(samples)
	q.bunches = append(q.bunches[:0], q.bunches[n:]...)
	for i := range q.bunches {
		q.bunches[i].first -= samples
	}
}

// where names the line of a bunch.
func (q *bunchQueue) where(i int) string {
	return q.out.t.where(int(q.held[q.bunches[i].first].line))
}
