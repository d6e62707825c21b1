package stat

import (
	"cmp"
	"math"
	"slices"
	"time"

	"statnet/ecg/event"
)

// A rate under VerySlowBelow ranks above pauses of up to LongPauseOver, and below longer ones.
const (
	VerySlowBelow = 30 // 1/min
	LongPauseOver = 5 * time.Second
)

// The further degrees of a very slow rate, 1/min.
const (
	CriticalBelow = 24
	ExtremeBelow  = 20 // every interval is a pause
)

// Rank refines [Event.Priority] for the order in which a doctor reads events; the lowest value is the
// most urgent. Priorities also decide which strip a gateway stores, so they cannot change.
func (e Event) Rank() int {
	const steps = 3 // ranks for each priority
	pause := steps * int(event.PriorityPause)
	switch {
	case e.slowness() > 0:
		return pause + 1
	case e.Priority() == event.PriorityPause && e.Duration() <= LongPauseOver:
		return pause + 2
	}
	return steps * int(e.Priority())
}

// slowness returns the degree of a very slow bradycardia, from 1 to 3, and 0 for any other event.
func (e Event) slowness() (degree int) {
	rate := cmp.Or(e.Slowest, e.HeartRate)
	if e.Kind != event.Bradycardia || rate == 0 {
		return 0
	}
	for _, limit := range [...]int{VerySlowBelow, CriticalBelow, ExtremeBelow} {
		if rate < limit {
			degree++
		}
	}
	return degree
}

// ByUrgency orders events by rank, very slow rates by their degree, then the longer event first, then the earlier one.
func ByUrgency(a, b Event) int {
	return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(b.slowness(), a.slowness()), cmp.Compare(b.Duration(), a.Duration()), a.From.Compare(b.From))
}

// slowestRate returns [Event.Slowest] for one of the trend's events.
func (c PatientTrend) slowestRate(e Event) int {
	if e.Kind != event.Bradycardia {
		return 0
	}
	slowest := math.MaxInt
	first, _ := slices.BinarySearchFunc(c.FiveMinutes, e.From, func(f FiveMinutes, t time.Time) int { return f.From.Compare(t) })
	for i := first; i < len(c.FiveMinutes) && c.FiveMinutes[i].From.Before(e.To); i++ {
		if rate, ok := c.FiveMinutes[i].RateWithin(e); ok {
			slowest = min(slowest, rate)
		}
	}
	if worst := (Event{Kind: e.Kind, HeartRate: slowest}); worst.slowness() > e.slowness() {
		return slowest
	}
	return 0
}
