package report

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// Moment says in sentences what a report has of one time.
type Moment struct {
	At      time.Time
	Loss    string // that there was no signal then; empty if there was one
	Caption string // how near the nearest strip is
}

// ShowMoment makes the report show all of the strip that is nearest to a time, and describes that
// time. all are the strips of the trend, of which [HolterOf] omits some.
func (h *Holter) ShowMoment(at time.Time, all []stat.ECG) Moment {
	m := Moment{At: at, Caption: h.requestNearest(at, all)}
	isLoss := func(e stat.Event) bool { return e.Kind == event.SignalLost && !at.Before(e.From) && at.Before(e.To) }
	if slices.ContainsFunc(h.Events, isLoss) {
		m.Loss = "There was no signal at " + h.exactClock(at) + "."
	}
	return m
}

// requestNearest marks the strip that is nearest to a time as requested, and returns its caption.
func (h *Holter) requestNearest(at time.Time, all []stat.ECG) string {
	if len(all) == 0 {
		return "This result has no strip."
	}
	distance := func(s stat.ECG) time.Duration { return max(s.From.Sub(at), at.Sub(s.End())) }
	nearest := slices.MinFunc(all, func(a, b stat.ECG) int { return cmp.Compare(distance(a), distance(b)) })
	i, isShown := slices.BinarySearchFunc(h.ECG, nearest, func(a, b stat.ECG) int { return a.From.Compare(b.From) })
	if !isShown {
		h.ECG = slices.Insert(slices.Clone(h.ECG), i, nearest)
	}
	h.requested = &h.ECG[i]
	switch gap := event.FormatDuration(max(distance(nearest), 0)); {
	case at.Before(nearest.From.Truncate(time.Second)): // as the page shows it
		return "The strip nearest to " + h.exactClock(at) + " begins " + gap + " later."
	case !at.Before(nearest.End()):
		return "The strip nearest to " + h.exactClock(at) + " ends " + gap + " earlier."
	}
	return "The strip from " + h.exactClock(nearest.From) + " covers " + h.exactClock(at) + "."
}

// MomentOf returns the time at which the reader can ask for the ECG of an event, in RFC 3339. It is
// empty if the event has a strip, or the report offers no such query.
func (h Holter) MomentOf(e stat.Event) string {
	if !h.OffersECG || h.StripOf(e) != nil {
		return ""
	}
	return e.From.UTC().Format(time.RFC3339Nano)
}
