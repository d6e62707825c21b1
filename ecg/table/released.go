package table

import (
	"math"
	"slices"
)

// This file finds gaps as released builds did, which took many late rows for one. A gateway knows a
// finished import by the digest of its samples and gaps, so the results here must never change.

// WithReleasedTiming returns the options that read the times of an ECG as released builds did.
func (o Options) WithReleasedTiming() Options {
	o.releasedTiming = true
	return o
}

// WithAllRows returns the options that take every row for a sample of an ECG, whatever its label, as 0.7 and earlier builds did.
func (o Options) WithAllRows() Options {
	o.allRows = true
	return o
}

// WithLiteralHeadings returns the options that read titles and headings such as "ecg_time" as 0.10 and earlier builds did.
func (o Options) WithLiteralHeadings() Options {
	o.literalHeadings = true
	return o
}

func newPace(out *signal) *pace {
	t := out.t
	p := &pace{out: out, period: 1e9 / (t.rateHz * 1000), last: math.NaN()}
	if t.times != nil {
		p.grain = t.times.step() * t.times.scale / 1e3
		if back := -quantile(sorted(t.times.steps()), 0.002) * t.times.scale / 1e3; back > 0 && back < maxJitter {
			p.jitter = 4 * back
		}
	}
	return p
}

// pace tracks the timestamps beside samples, in microseconds. Many rows may
// share one.
type pace struct {
	out    *signal
	period float64 // from a sample to the next
	grain  float64 // from a time to the next
	jitter float64 // how far times may jump without a gap, if they also step back as those of packets do
	last   float64 // time; NaN before the first
	since  float64 // rows since the time changed
}

// skipped counts the samples that have no row before one with this time.
func (p *pace) skipped(at float64) (n float64) {
	if rows := math.Round((at-p.last)/p.period) - p.since; at-p.last > float64(1.5*max(p.period, p.grain))+p.jitter && rows >= 1 {
		n = rows
	}
	if at != p.last {
		p.last, p.since = at, 0
	}
	return n
}

// push implements gapFinder.
func (p *pace) push(values []float64, at float64, m mark) {
	missing := 0.0
	if !math.IsNaN(at) {
		missing = p.skipped(at)
	}
	p.since++
	p.out.putRow(values, missing, m)
}

func (p *pace) flush() {}

// packetsAhead is the number of packets from which the usual delay is estimated.
const packetsAhead = 16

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

// push implements gapFinder.
func (q *packetQueue) push(values []float64, at float64, m mark) {
	if m.cut {
		q.flush()
	}
	if at == at {
		q.lag = at - float64(q.count*q.period)
		if !q.timed { // the packets before the first time precede it without a gap
			q.flush()
			q.past, q.timed = nil, true
		}
	}
	q.count += float64(len(values))
	if q.queue = append(q.queue, packet{values, q.lag, m.cut}); len(q.queue) == packetsAhead {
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
	if whole := float64(math.Round(n/size) * size); whole > 0 && math.Abs(n-whole) <= jitter/q.period+1 {
		return whole
	}
	return n
}
