package strip

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// A strip shows so much ECG before the onset of an event, and of a dismissed episode.
const leadIn, dismissedLeadIn = 10 * second, 5 * second

// Focus returns the event that the strip of an epoch shows: its most urgent one. ok is false if
// the strip is better spent on the rhythm: a short artefact or dropout shows nothing about the heart.
// The notes cut a pause at the epoch's end, so the strip may show that one instead of their focus.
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

// withWholePause returns the events with the pause or asystole that begins in the epoch and
// outlasts it extended to its end. That end is rounded as in the next epoch's notes, so that the
// gateway ranks the pause as the querier will.
func withWholePause(events []event.Event, until int64) []event.Event {
	events = slices.Clone(events)
	for i, e := range events {
		if e.Kind.Still() && e.Continues && !e.Continued {
			events[i].To = max(e.To, (until+tick-1)/tick*tick)
		}
	}
	return events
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

// foundWindow returns the window for an epoch's focus or its longest dismissed episode. It returns false if there is
// neither, or if the tape does not hold that time.
func (t *Tape) foundWindow(found event.Epoch) (w window, ok bool) {
	focus, hasFocus := Focus(withWholePause(Summarise(found).Events, found.StillUntil))
	needsStrip := hasFocus && !focus.Kind.Unread()
	if len(found.Dismissed) > 0 && !needsStrip {
		longest := slices.MinFunc(found.Dismissed, event.ByUrgency)
		if w, ok = t.windowAround(longest.From, dismissedLeadIn); ok {
			return w, true
		}
	}
	if !hasFocus {
		return w, false
	}
	return t.windowAround(aimOf(focus))
}

// aimOf returns the time that the strip of an event is about, and how much precedes it: its onset with leadIn before it,
// or the middle of a piece that continues an earlier one, but the end of such AF.
func aimOf(e event.Event) (at, lead int64) {
	switch {
	case e.Continued && isAF(e):
		return e.To - second/10, length - leadIn
	case e.Continued:
		return e.From + (e.To-e.From)/2, length / 2
	case e.Kind == event.SignalLost: // there may be no sample at its onset
		return e.From - second/10, length - leadIn
	}
	return e.From, leadIn
}

// MayShowDismissed reports whether an epoch's events leave its strip to a dismissed episode, if it had one.
func MayShowDismissed(events []event.Event) bool {
	if !slices.ContainsFunc(events, func(e event.Event) bool { return e.Kind == event.Artefact }) {
		return false
	}
	focus, ok := Focus(events)
	return !ok || focus.Kind.Unread()
}

// DismissedIn returns the artefact around the dismissed episode that an epoch's strip shows. The notes do not tell such
// an episode from other artefact, but the start of the strip does: no other rule aims it there.
func DismissedIn(events []event.Event, stripFrom int64) (artefact event.Event, ok bool) {
	if focus, ok := Focus(events); ok {
		at, lead := aimOf(focus)
		if off := stripFrom - (at - lead); max(off, -off) < second {
			return artefact, false
		}
	}
	for _, e := range events {
		shown := min(e.To, stripFrom+length) - max(e.From, stripFrom)
		beginsEarly := e.From <= stripFrom+dismissedLeadIn+second
		if e.Kind == event.Artefact && beginsEarly && shown > second {
			return e, true
		}
	}
	return artefact, false
}
