package strip

import (
	"time"

	"statnet/ecg/event"
)

// leadIn is how much ECG a strip shows before the onset of an event.
const leadIn = 10 * second

// Focus returns the event that the strip of an epoch shows: its most urgent one. ok is false if
// the strip is better spent on the rhythm: a short artefact or dropout shows nothing about the heart.
func Focus(events []event.Event) (focus event.Event, ok bool) {
	for _, e := range events {
		if worthAStrip(e) && (!ok || outranks(e, focus)) {
			focus, ok = e, true
		}
	}
	// An earlier epoch has the onset of a ventricular rhythm that continues here. If it ends in
	// asystole, the onset of the asystole shows both.
	if ok && focus.Continued && (focus.Kind == event.VentricularFibrillation || focus.Kind == event.VentricularTachycardia) {
		for _, e := range events {
			if e.Kind == event.Asystole && e.From >= focus.To && e.From-focus.To <= leadIn/2 {
				return e, true
			}
		}
	}
	return focus, ok
}

func worthAStrip(e event.Event) bool {
	switch e.Kind {
	case event.SignalLost: // the moment at which the signal ends
		return !e.Continued && (e.Continues || e.Duration() >= time.Minute)
	case event.Artefact:
		return e.To-e.From >= epochUs/2
	}
	return true
}

// outranks reports whether a strip shows a rather than b. A piece of a rate event that is too short
// to count alone comes last: if it counts, a neighbouring epoch has more of it.
func outranks(a, b event.Event) bool {
	short := func(e event.Event) bool { return isRate(e) && e.Duration() < event.Sustained }
	if short(a) != short(b) {
		return short(b)
	}
	return event.ByUrgency(a, b) < 0
}

// eventWindow returns the window for an event: its onset with leadIn before it,
// or the middle of a piece that continues an earlier one. It returns false if
// the tape does not hold that time.
func (t *Tape) eventWindow(e event.Event) (w window, ok bool) {
	switch {
	case e.Continued:
		return t.windowAround(e.From+(e.To-e.From)/2, length/2)
	case e.Kind == event.SignalLost: // there may be no sample at its onset
		return t.windowAround(e.From-second/10, length-leadIn)
	}
	return t.windowAround(e.From, leadIn)
}
