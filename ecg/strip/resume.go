package strip

import (
	"cmp"
	"slices"

	"statnet/ecg/event"
)

// Resume returns the trace of an epoch in which the source was restarted: earlier up to the first
// sample of later, and later from there on. The time between the two stays lost signal. A trace that
// covers the whole epoch replaces earlier, and resuming with the same trace again changes nothing.
// Either both runs have an ECG, or neither has.
//
// If the strip of earlier is the one to keep, the result has its digest and no Strip.
func Resume(earlier, later Trace) Trace {
	begin := later.Epoch * epochUs
	if earlier.Found == nil || later.Found == nil || later.Since <= max(begin, earlier.Since) {
		return later
	}
	t := later
	t.Since, t.Found = earlier.Since, spliceEpochs(*earlier.Found, *later.Found, later.Since)
	before := slices.DeleteFunc(slices.Clone(earlier.Notes.Pauses), func(p Pause) bool { return begin+int64(p.End)*1000 >= later.Since })
	t.Notes.Pauses = append(before, later.Notes.Pauses...)
	focus, ok := Focus(withWholePause(t.Found.Events, later.Found.StillUntil))
	if earlier.Notes.Strip != [32]byte{} && (later.Strip == nil || ok && focus.From <= later.Since) {
		t.Strip, t.Notes.Strip = nil, earlier.Notes.Strip
	}
	return t
}

// spliceEpochs returns the findings of earlier before a time, and those of later from then on.
func spliceEpochs(earlier, later event.Epoch, at int64) *event.Epoch {
	out := &event.Epoch{Number: later.Number}
	lost := -1 // the lost signal that reaches at
	for _, e := range earlier.Events {
		if e.From >= at {
			continue
		}
		if e.To >= at {
			if e.To, e.Continues = at, false; e.Kind == event.SignalLost {
				lost = len(out.Events)
			}
		}
		out.Events = append(out.Events, e)
	}
	for _, e := range later.Events {
		switch {
		case e.To <= at:
		case e.From <= at && e.Kind == event.SignalLost && lost >= 0:
			out.Events[lost].To, out.Events[lost].Continues = e.To, e.Continues
		default:
			e.From, e.Continued = max(e.From, at), false
			out.Events = append(out.Events, e)
		}
	}
	slices.SortStableFunc(out.Events, func(a, b event.Event) int { return cmp.Compare(a.From, b.From) })
	out.VentricularBeats = spliceBeats(earlier.VentricularBeats, later.VentricularBeats, at)
	if earlier.Scope == later.Scope {
		out.Scope, out.SupraventricularBeats = later.Scope, spliceBeats(earlier.SupraventricularBeats, later.SupraventricularBeats, at)
	} else { // the gateway was updated: the time before must not count as free of AF
		out.Scope, out.Events = event.ECGWithoutAtrial, slices.DeleteFunc(out.Events, IsAtrial)
	}
	return out
}

func spliceBeats(earlier, later []int64, at int64) []int64 {
	n, _ := slices.BinarySearch(earlier, at)
	return slices.Concat(earlier[:n], later)
}
