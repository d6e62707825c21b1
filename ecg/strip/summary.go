package strip

import (
	"cmp"
	"math"
	"slices"

	"statnet/ecg/event"
)

// Summarise returns what the notes keep of an epoch's events. Times are rounded outwards to 10 ms.
// The totals count events and pieces whether they are listed or not.
func Summarise(e event.Epoch) *event.Summary {
	begin := e.Number * epochUs
	var all []event.Event
	for _, v := range e.Events {
		if v, ok := roundToSlot(v, begin); ok {
			all = append(all, v)
		}
	}
	_, others := partition(all, IsAtrial)
	s := &event.Summary{Scope: e.Scope, Events: fillSlots(others, begin, Slots), VentricularBeats: min(len(e.VentricularBeats), math.MaxUint16)}
	addTotals(s, others)
	if e.Scope != event.ECGWithoutAtrial {
		s.SupraventricularBeats = min(len(e.SupraventricularBeats), math.MaxUint16)
		addAtrial(s, all, begin)
	}
	slices.SortFunc(s.Events, func(a, b event.Event) int { return cmp.Compare(slotOrder(a, begin), slotOrder(b, begin)) })
	return s
}

// addTotals counts events of kinds that have no total yet.
func addTotals(s *event.Summary, events []event.Event) {
	var lasted [event.Kinds]int64
	for _, e := range events {
		lasted[e.Kind] += e.To - e.From
		s.Totals[e.Kind] = event.Total{Count: min(s.Totals[e.Kind].Count+1, math.MaxUint8),
			Seconds: int(min(round(lasted[e.Kind], second), math.MaxUint16))}
	}
}

// roundToSlot clips an event to the epoch and rounds it to a slot's resolution.
// It returns false if no part of the event lies in the epoch.
func roundToSlot(e event.Event, begin int64) (_ event.Event, ok bool) {
	from, to := max(e.From-begin, 0), min(e.To-begin, epochUs)
	e.From, e.To = begin+from/tick*tick, begin+(to+tick-1)/tick*tick
	e.Rate = min(max(e.Rate, 0), maxBPM)
	e.Continued, e.Continues = e.Continued && e.From == begin, e.Continues && e.To == begin+epochUs
	return e, from < to && e.Kind < version3Kinds
}

// fillSlots returns the events that get one of so many slots: the worst of each kind first, then each
// piece that may join one of a neighbouring epoch, then the rest by urgency.
func fillSlots(all []event.Event, begin int64, slots int) []event.Event {
	slices.SortStableFunc(all, event.ByUrgency)
	var worst, joining, rest []event.Event
	var seen [event.Kinds]bool
	for _, e := range all {
		switch {
		case mayJoin(e, begin):
			joining = append(joining, e)
		case !seen[e.Kind]: // a piece may turn out too short to count, so it never stands for its kind
			worst, seen[e.Kind] = append(worst, e), true
		default:
			rest = append(rest, e)
		}
	}
	all = slices.Concat(worst, joining, rest)
	return all[:min(len(all), slots)]
}

// mayJoin reports whether [event.Join] could join an event with one of a neighbouring epoch.
func mayJoin(e event.Event, begin int64) bool {
	bridge := second
	if isRate(e) {
		bridge = 10 * second
	}
	return e.From <= begin+bridge || e.To >= begin+epochUs-bridge
}

func isRate(e event.Event) bool { return e.Kind == event.Bradycardia || e.Kind == event.Tachycardia }
