package table

import (
	"iter"

	"statnet/ecg"
)

// interval is an RR interval with the time of the beat that ends it.
type interval struct {
	at   int64 // microseconds
	rr   int64 // nanoseconds; 0 is unknown
	cut  bool  // beats are missing before it
	poor bool  // the signal was bad

	skipped bool // an impossible number precedes it, which may have taken no time
}

// placer gives every interval the time at which it ended.
type placer struct {
	clock  clock
	rebase bool // the list's own times count from its first beat
	flag   bool // the row says so, and its interval may span the gap
	cut    bool // a note said that beats are missing

	skipped bool // see [interval]

	rows   int
	origin int64
	last   int64 // as returned
	sum    int64 // of the intervals, microseconds
}

func (p *placer) place(x interval) interval {
	rr := (x.rr + 500) / 1000
	p.rebase = p.rebase || p.rows == 0 && x.at < 0
	if p.clock == timesBegin {
		x.at += rr
	}
	if p.rebase {
		if p.rows == 0 {
			p.origin = x.at - rr
		}
		x.at -= p.origin
	}
	if p.sum += rr; p.cut || rr == 0 {
		p.sum += 1000 // the gap's length is unknown
	}
	switch p.clock {
	case noTimes:
		x.at = p.sum
	case timesCame: // for arrivals
	case timesOnly:
		if p.rows > 0 {
			x.rr = (x.at - p.last) * 1000
		}
	default:
		d := x.at - p.last - rr
		x.cut = p.rows > 0 && (d > tolerance || d < -tolerance)
	}
	// The interval beside a flag counts only if the times show that it began after the gap.
	if p.flag && p.rows > 0 && p.clock != timesBegin && !(p.clock == timesEnd && x.cut) {
		x.rr = 0
	}
	x.cut = x.cut || p.cut
	x.skipped, p.skipped = p.skipped, false
	p.cut, p.flag, p.rows, p.last = false, false, p.rows+1, x.at
	return x
}

const (
	// ahead is the number of messages from which the usual delay is estimated.
	ahead = 32
	// steady is the change in delay, in microseconds, that is tolerated before
	// beats are shifted. The store does not treat beats on either side of a
	// shift as consecutive.
	steady = 500_000
)

// arrivals times intervals whose timestamps are the arrival times of messages.
// The sum of the intervals is the clock, and the minimum delay of the next
// messages ties it to wall time. After a stalled link the delay returns to
// normal, whereas after missing beats it stays larger.
type arrivals struct {
	queue []arrival
	delay int64 // of the last one
	shift int64 // by which the first interval would begin before time 0, and so be lost
	last  int64
}

type arrival struct {
	interval
	sum, delay int64 // of the intervals up to it, and of its time behind that; microseconds
}

// byArrival yields the intervals of a list with the times of their beats.
func byArrival(list iter.Seq[interval]) iter.Seq[interval] {
	return func(yield func(interval) bool) {
		a, sum := arrivals{}, int64(0)
		for x := range list {
			sum += (x.rr + 500) / 1000
			a.queue = append(a.queue, arrival{x, sum, x.at - sum})
			if len(a.queue) == ahead && !yield(a.place()) {
				return
			}
		}
		for len(a.queue) > 0 && yield(a.place()) {
		}
	}
}

// place takes the first interval off the queue.
func (a *arrivals) place() interval {
	x := a.queue[0]
	delay := x.delay
	for _, later := range a.queue {
		delay = min(delay, later.delay)
	}
	a.queue = a.queue[1:]
	if a.last == 0 {
		a.shift = max(-delay, 0)
	}
	x.cut = x.cut || a.last > 0 && delay > a.delay+late
	if off := delay - a.delay; a.last == 0 || off > steady || off < -steady {
		a.delay = delay
	}
	a.last = max(x.sum+a.delay+a.shift, a.last+1)
	x.at = a.last
	return x.interval
}

// strap turns intervals into beats, using their sum as the device clock.
type strap struct {
	start   int64
	sink    func(ecg.Beat) error
	clean   ecg.Cleaner
	started bool
	last    int64
	clockNs int64
}

// put delivers the beat that ends an interval, preceded at the start of a
// segment by the beat that begins it. used reports whether the interval counts.
func (s *strap) put(x interval) (used bool, err error) {
	if s.started && x.at <= s.last {
		return false, ecg.ErrTime
	}
	segment := !s.started || x.rr == 0 || x.cut
	begun := x.at - (x.rr+500)/1000
	if x.skipped && s.started && begun >= s.last-tolerance {
		begun = max(begun, s.last+1000) // the segments on both sides need a beat each
	}
	if segment && begun < x.at && begun >= 0 && (!s.started || begun > s.last) {
		if err := s.beat(ecg.First, 0, begun); err != nil {
			return false, err
		}
		segment = false
	}
	s.started, s.last = true, x.at
	if segment {
		return false, s.beat(ecg.First, 0, x.at)
	}
	if x.poor {
		return true, s.beat(ecg.Quality, x.rr, x.at)
	}
	return true, s.beat(0, x.rr, x.at)
}

// beat delivers one beat, rr after the one before on the device's clock.
func (s *strap) beat(f ecg.Flags, rr, at int64) error {
	s.clockNs += rr
	b, err := s.clean.Put(ecg.Peak{Flags: f}, s.clockNs, s.start+at)
	if err != nil {
		return err
	}
	return s.sink(b)
}
