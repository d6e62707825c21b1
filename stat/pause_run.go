package stat

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// PauseRun is a series of at least two pauses or asystoles with only single beats between them.
type PauseRun struct {
	From, To time.Time
	Count    int
}

// PauseRuns returns the runs of the timed, undisturbed pauses among the events, by time.
func PauseRuns(events []Event) (runs []PauseRun) {
	pauses := slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return !e.IsTimedPause() })
	slices.SortFunc(pauses, func(a, b Event) int { return a.From.Compare(b.From) })
	for _, p := range pauses {
		if last := len(runs) - 1; last >= 0 && p.From.Sub(runs[last].To) <= event.Resolution {
			runs[last].To = p.To
			runs[last].Count++
		} else {
			runs = append(runs, PauseRun{p.From, p.To, 1})
		}
	}
	return slices.DeleteFunc(runs, func(r PauseRun) bool { return r.Count == 1 })
}

// IsTimedPause reports whether the event is one undisturbed pause or asystole whose time is known.
func (e Event) IsTimedPause() bool { return e.Kind.Still() && e.Untimed == 0 && !e.Disturbed }
