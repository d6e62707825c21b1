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
	episodes, _ := afEpisodes(events) // a piece that follows an artefact is no onset
	_, others := partition(events, isAF)
	for _, e := range append(others, episodes...) {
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
	case event.AtrialFibrillation: // without onset or end, the clearest stretch shows it best
		return !e.Continued || !e.Continues
	}
	return true
}

// outranks reports whether a strip shows a rather than b.
func outranks(a, b event.Event) bool {
	if shownElsewhere(a) != shownElsewhere(b) {
		return shownElsewhere(b)
	}
	return event.ByUrgency(a, b) < 0
}

// shownElsewhere reports whether a neighbouring epoch has the better strip of an event, if the event
// counts at all: more of a rate event, or the onset of AF.
func shownElsewhere(e event.Event) bool {
	short := e.Duration() < event.Sustained
	return isRate(e) && short || isAF(e) && (e.Continued || short && !e.Continues)
}

// eventWindow returns the window for an event: its onset with leadIn before it,
// or the middle of a piece that continues an earlier one, but the end of such AF.
// It returns false if the tape does not hold that time.
func (t *Tape) eventWindow(e event.Event) (w window, ok bool) {
	switch {
	case e.Continued && isAF(e):
		return t.windowAround(e.To-second/10, length-leadIn)
	case e.Continued:
		return t.windowAround(e.From+(e.To-e.From)/2, length/2)
	case e.Kind == event.SignalLost: // there may be no sample at its onset
		return t.windowAround(e.From-second/10, length-leadIn)
	}
	return t.windowAround(e.From, leadIn)
}
