package report

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// ShowMoment makes the report show all of the strip that is nearest to a time, and returns sentences
// that say whether it covers that time. all are the strips of the course, of which [HolterOf] omits some.
func (h *Holter) ShowMoment(at time.Time, all []stat.ECG) string {
	uncovered := "No strip of this result covers " + h.exactClock(at) + "."
	if len(all) == 0 {
		return uncovered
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
		return uncovered + " The nearest one begins " + gap + " later."
	case !at.Before(nearest.End()):
		return uncovered + " The nearest one ends " + gap + " earlier."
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
