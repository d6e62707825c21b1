package table

import (
	"math"
	"slices"
)

// inPackets reports whether the rows of an ECG hold several samples each.
func (c *column) inPackets() bool {
	return len(c.places) > 1 || c.packed() && 2*len(c.sample) >= 3*(c.rows[len(c.rows)-1]+1)
}

// readPackets delivers the samples of rows that hold several each.
func (t *Table) readPackets(out *signal) {
	if t.values.holdsLeads() {
		t.line = t.first
		t.refuse("the cells of column %d hold several leads; save each lead in a column of its own", t.values.places[0]+1)
		return
	}
	q := packetQueue{out: out, period: t.packetPeriod()}
	last, cut := math.NaN(), false
	var before []float64
	for cells := range t.data {
		if cut = cut || cells == nil || t.cut; cells == nil {
			continue
		}
		values, at := t.packet(cells), math.NaN()
		if t.hasTime(cells) {
			at = t.sampleTime(cells)
		}
		if at < last {
			t.refuse("its time does not rise")
		}
		if t.err != nil {
			return
		}
		if at == last && len(values) > 3 && slices.Equal(values, before) && slices.Min(values) < slices.Max(values) {
			t.unused += len(values) // the packet was sent twice
			continue
		}
		if at == at {
			last = at
		}
		q.push(values, at, cut)
		before, cut = values, false
	}
	q.flush()
}

// packet reads a row's samples. An empty cell before the last one is a missing sample.
func (t *Table) packet(cells [][]byte) (values []float64) {
	places, one := t.values.places, t.values
	for len(places) > 1 && !hasCell(cells, places[len(places)-1]) {
		places = places[:len(places)-1]
	}
	for i := range places {
		one.places = places[i : i+1]
		values = append(values, t.rowValues(cells, &one)...)
	}
	return values
}

// packetPeriod is the time from a sample to the next on the clock of the packets, in
// microseconds. If their times give no rate, it sets their scale.
func (t *Table) packetPeriod() float64 {
	period := 1e6 / t.rateHz
	if t.times == nil {
		return period
	}
	times := *t.times // candidates share the column
	t.times = &times
	if hz := times.rate(); hz > 0 {
		return 1e6 / hz
	}
	periods, _ := times.periods()
	scale, even := 1e3*period/quantile(periods, 0.4), periodsAgree(periods) // the scale at which no packet is missing
	for _, u := range []unit{"s", "ms", "us", "ns", "d"} {
		off := math.Abs(unitSize[u]/scale - 1)
		if times.unit == "" && (times.isDate(u) && !(u == "d" && allIntegers(times.sample)) || off < 0.3 && !even) {
			times.unit = u
		}
	}
	if times.scale = unitSize[times.unit]; times.scale == 0 { // ticks, or numbers of packets
		times.scale = scale
	}
	if !(times.scale > 0) || math.IsInf(times.scale, 0) {
		t.times = nil
	}
	return period
}

const (
	// packetsAhead is the number of packets from which the usual delay is
	// estimated.
	packetsAhead = 16
	// maxJitter is how late, in microseconds, the first packets may be without a gap.
	maxJitter = 250_000
)

// packetQueue finds the gaps between packets. Their timestamps may be arrival
// times, so one late packet is no gap; after missing samples, all following
// packets are late.
type packetQueue struct {
	out    *signal
	period float64 // microseconds
	count  float64 // samples pushed
	lag    float64 // of the last packet pushed
	timed  bool    // a packet had a time
	queue  []packet
	past   []float64 // lags of the last packets delivered
}

type packet struct {
	values []float64
	lag    float64 // of its time behind the samples before it, in microseconds
	cut    bool    // the file says that samples are missing before it
}

// push adds a packet; at is NaN if it has no time.
func (q *packetQueue) push(values []float64, at float64, cut bool) {
	if cut {
		q.flush()
	}
	if at == at {
		q.lag = at - q.count*q.period
		if !q.timed { // the packets before the first time precede it without a gap
			q.flush()
			q.past, q.timed = nil, true
		}
	}
	q.count += float64(len(values))
	if q.queue = append(q.queue, packet{values, q.lag, cut}); len(q.queue) == packetsAhead {
		q.pop()
	}
}

func (q *packetQueue) flush() {
	for len(q.queue) > 0 {
		q.pop()
	}
}

// pop delivers the first packet, preceded by any gap before it.
func (q *packetQueue) pop() {
	p := q.queue[0]
	if n := q.missing(); n > 0 {
		q.out.skip(n)
	} else if p.cut {
		q.out.skipUnknown()
		q.past = nil
	}
	for _, v := range p.values {
		q.out.put(v)
	}
	q.queue = q.queue[1:]
	q.past = append(q.past[max(len(q.past)+1-packetsAhead, 0):], p.lag)
}

// missing counts the samples that are missing before the first packet.
func (q *packetQueue) missing() float64 {
	if len(q.past) == 0 {
		return 0
	}
	least, size := math.Inf(1), float64(len(q.queue[0].values))
	for _, p := range q.queue {
		least = min(least, p.lag)
	}
	jump, jitter := least-slices.Min(q.past), slices.Max(q.past)-slices.Min(q.past)
	if jump <= max(jitter, min(size*q.period/2, maxJitter)) {
		return 0
	}
	for i := range q.past {
		q.past[i] += jump
	}
	n := math.Round(jump / q.period)
	if whole := math.Round(n/size) * size; whole > 0 && math.Abs(n-whole) <= jitter/q.period+1 {
		return whole
	}
	return n
}
