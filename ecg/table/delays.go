package table

import (
	"fmt"
	"math"
	"slices"
)

// delays describes how the held bunches came. A delay is the part of a lag that later rows make up.
// Times are in microseconds.
type delays struct {
	period     float64
	usual      float64   // the rise of the floor that delays and rounding cause by chance
	longest    float64   // delay
	stall      float64   // the longest that a backlog shows; 0 without one
	size       float64   // samples of a usual bunch
	stamps     float64   // its rows with a time
	all        []float64 // the delays, sorted, or nil before [bunchQueue.rankDelays]
	mostStamps int       // of a bunch, if one has several
	recovery   int       // the most bunches in a row with more than the usual delay
	stepsBack  bool      // a time precedes the one above it
}

// measureDelays sets the lag and the floor of each held bunch.
func (q *bunchQueue) measureDelays() delays {
	d := delays{period: q.period}
	next, floor, largest, areSingle := stamp{at: math.Inf(1)}, math.Inf(1), 1, true
	for i := len(q.bunches) - 1; i >= 0; i-- {
		b := &q.bunches[i]
		b.lag = b.stamp.lag(q.period)
		if floor += float64(drift * q.period * (next.row - b.row)); b.lag <= floor {
			floor = b.lag
		} else if b.lag-floor > d.longest {
			d.longest = b.lag - floor
		}
		if b.size != 1 || b.stamps != 1 {
			largest, d.mostStamps, areSingle = max(largest, b.size), max(d.mostStamps, b.stamps), false
		}
		b.floor, next, d.stepsBack = floor, b.stamp, d.stepsBack || next.at < b.at
	}
	if d.size, d.stamps = 1, 1; !areSingle {
		d.size = quantile(q.sorted(func(b *bunch) float64 { return float64(b.size) }), 0.5)
		d.stamps = quantile(q.sorted(func(b *bunch) float64 { return float64(b.stamps) }), 0.5)
	}
	if float64(largest) > 1.5*d.size {
		d.stall = float64(largest) * q.period
	}
	if d.usual = q.period / 2; !areSingle || d.longest > d.usual || q.period > 2*slight { // else only a rise needs more
		q.rankDelays(&d)
	}
	return d
}

// rankDelays completes d with the figures that depend on the median delay.
func (q *bunchQueue) rankDelays(d *delays) {
	d.all = q.sorted(func(b *bunch) float64 { return b.lag - b.floor })
	d.usual = quantile(d.all, 0.5) + float64(q.period/2)
	if d.size > 1 { // a bunch has a sample more or less by chance
		d.usual += q.period
	}
	for i, run := 0, 0; i < len(q.bunches); i++ {
		if run++; q.bunches[i].lag-q.bunches[i].floor <= d.usual {
			run = 0
		}
		d.recovery = max(d.recovery, run)
	}
}

// sorted returns a figure of each bunch, in ascending order. The result is valid until the next call.
func (q *bunchQueue) sorted(of func(*bunch) float64) []float64 {
	q.scratch = q.scratch[:0]
	for i := range q.bunches {
		q.scratch = append(q.scratch, of(&q.bunches[i]))
	}
	slices.Sort(q.scratch)
	return q.scratch
}

// plausible is the longest delay that needs no other explanation.
func (d *delays) plausible() float64 { return max(1.5*d.longest, d.usual) }

// noise is the rise of the floor at a bunch that means nothing, with that many left to make it up.
func (d *delays) noise(b *bunch, ahead int) float64 {
	const millisecond, lastRows = 1000, 2e6
	switch {
	case ahead < max(minAhead/2, 2*d.recovery), d.size == 1 && float64(ahead)*d.period < lastRows:
		return d.plausible() + d.shortfall(b)
	case d.longest > 0.9*millisecond: // times may be rounded to it
		return max(d.usual, 1.25*millisecond)
	}
	return d.usual
}

// shortfall is by how much a bunch seems late if a gap, or the end of the file, has cut it short.
func (d *delays) shortfall(b *bunch) float64 {
	return float64(max(d.stamps-float64(b.stamps), 0) * d.period)
}

func (d *delays) isBacklog(b *bunch) bool { return float64(b.stamps) > 1.5*d.stamps }

// isCatchingUp reports whether a bunch is so late that further samples were waiting behind it.
func (d *delays) isCatchingUp(b *bunch) bool {
	return !d.stepsBack && b.lag-b.floor-d.shortfall(b) > max(d.size*d.period, 2*d.usual)
}

// chanceOf returns the share of bunches with about that delay or more. Times that step back are
// off in runs of rows, so their share says little.
func (d *delays) chanceOf(delay float64) float64 {
	if d.stepsBack && delay <= d.plausible() {
		return 1
	}
	shorter, _ := slices.BinarySearch(d.all, 0.8*delay)
	share := 1 - float64(shorter)/float64(len(d.all))
	if d.size*d.period > slight && delay <= d.stall { // a packet may be held up alone if the next ones are lost
		return max(share, 0.01)
	}
	return share
}

// maxJitter is the longest lasting delay of packets, in microseconds.
const maxJitter = 250_000

// shortestGap is the lasting rise above which samples are missing. Packets are lost whole, so a
// much smaller rise is more likely a slower link. Times that step back may be off either way.
func (d *delays) shortestGap() float64 {
	shortest := min(d.size*d.period/2, maxJitter)
	if d.stepsBack {
		return max(shortest, d.plausible())
	}
	return shortest
}

// splitsAPacket reports whether a short rise is no whole number of packets, although no bunch at it is short.
func (d *delays) splitsAPacket(rise float64, at []bunch) bool {
	packet := d.size * d.period
	if packet <= slight || rise > max(packet, maxJitter) {
		return false
	}
	isShort := func(b bunch) bool { return d.shortfall(&b) > d.period }
	return math.Abs(math.Remainder(rise, packet)) > max(packet/5, d.usual) && !slices.ContainsFunc(at, isShort)
}

// samplesIn returns the samples that a rise stands for: whole packets, if delays explain the rest.
func (d *delays) samplesIn(rise, rateHz float64) float64 {
	n := max(math.Round(rise*rateHz/1e6), 1)
	whole, slack := float64(math.Round(n/d.size)*d.size), min(d.usual, 2*quantile(d.all, 0.25)+2*d.period)
	if whole > 0 && math.Abs(n-whole)*d.period <= slack {
		return whole
	}
	return n
}

// slight is a delay or a loss that is too short to be worth a caution, in microseconds.
const slight = 10_000

// reportDelays notes late times for the description, and warns if they can hide a lost packet.
func (q *bunchQueue) reportDelays(d delays) {
	t := q.out.t
	t.late = t.late || d.longest > q.period || d.mostStamps > 2
	if d.usual > max(0.75*d.size*d.period, 2*slight) {
		t.caution("the times from %s on vary so much that a loss of less than %s would go unnoticed", q.where(0), spellMicros(d.usual))
	}
}

// fitPeriod fits the period to the held bunches, which are more than those that gave the rate.
func (q *bunchQueue) fitPeriod() {
	q.fitted = true
	var stamps []stamp
	for _, b := range q.bunches {
		if b.stamps > 0 {
			stamps = append(stamps, b.stamp)
		}
	}
	t, declaredHz := q.out.t, q.out.t.rateHz
	if t.timesGiveRate {
		declaredHz = 0
	}
	fit := fitStamps(stamps).choose(1e6, declaredHz)
	switch agrees := math.Abs(fit.period/q.period-1) <= rateTolerance; {
	case !fit.isUsable():
		return
	case !agrees && !(t.timesGiveRate && t.uneven):
		return
	}
	q.period = fit.period
	d, hz := q.measureDelays(), fit.rateHz(1e6)
	if late := t.uneven || d.longest > q.period/2; late && t.timesGiveRate && hz >= minRate && hz <= maxRate {
		t.rateHz = hz
	}
	mayHideLosses := d.longest > max(d.size*d.period/2, slight)
	mayWaitForTicks := d.stamps > 1 && len(fit.parts) > 2
	switch {
	case !mayHideLosses && !mayWaitForTicks:
	case t.timesGiveRate && !isAbout(hz, nearestCustomary(hz)):
		t.caution("the rate of %.5g Hz is estimated from uneven times, and may be wrong; if you know the rate, declare it with --rate", hz)
	case mayHideLosses && hz < (1-wholeRate)*t.rateHz:
		t.caution("the uneven times give %.5g Hz, which is less than the declared rate, so samples may be missing unnoticed", hz)
	}
}

// spellMicros returns a time in whole milliseconds.
func spellMicros(us float64) string { return fmt.Sprintf("%.0f ms", math.Ceil(us/1e3)) }
