package report

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

const (
	epochLength = stat.EpochSeconds * time.Second

	// unreadableEpochs is how many epochs without a reliable rate end the signal.
	unreadableEpochs = 3
)

// withUnreadableEnd returns the trend with one event for its last epochs, if no heartbeat can be read in them.
// Noise passes for beats now and then, so the gateway's own events of that time do not join into one.
func withUnreadableEnd(c stat.PatientTrend) stat.PatientTrend {
	run := unreadableRun(c)
	if len(run) < unreadableEpochs || !areConsecutive(run[len(run)-unreadableEpochs:]) {
		return c
	}
	end := stat.Event{Kind: event.SignalLost, From: run[0].From, To: run[len(run)-1].From.Add(epochLength), Ongoing: true, Source: stat.FromSums}
	if slices.ContainsFunc(run, func(f stat.FiveMinutes) bool { return f.Beats > 0 }) {
		end.Kind = event.Artefact
	}
	switch timed := endOf(c); {
	case timed == nil:
	case timed.Kind == event.Asystole:
		return c
	case timed.From.After(end.From.Add(epochLength)): // it is only the last part
	case timed.Kind == event.SignalLost:
		return c
	default:
		end.From = timed.From
	}
	events := make([]stat.Event, 0, len(c.Events)+1)
	for _, e := range c.Events {
		if !e.Kind.Unread() || !e.Ongoing {
			events = append(events, e)
		} else if e.To.After(end.To) {
			end.To = e.To
		}
	}
	if c.AfterFile != nil && end.To.After(c.AfterFile.From) {
		end.To = c.AfterFile.From
	}
	c.Events = slices.SortedStableFunc(slices.Values(append(events, end)), stat.ByUrgency)
	return c
}

// unreadableRun returns the last epochs of a trend that have no reliable rate, and no rhythm that explains that.
// It does not reach back beyond an absence, of which the trend knows nothing, unless that is only the newest epochs
// on their way to the ledger.
func unreadableRun(c stat.PatientTrend) []stat.FiveMinutes {
	var absentUntil time.Time
	for _, a := range c.Absences {
		if isLate := a.Ongoing && a.Reason != stat.NotAdmitted && a.To.Sub(a.From) <= missingForDoubt; !isLate {
			absentUntil = a.To
		}
	}
	for i, f := range slices.Backward(c.FiveMinutes) {
		if f.HasReliableRate() || hasUncountableRhythm(c, f) || f.From.Before(absentUntil) {
			return c.FiveMinutes[i+1:]
		}
	}
	return c.FiveMinutes
}

// hasUncountableRhythm reports whether an epoch has VT, VF or asystole, or is filled by a timed bradycardia. Under
// 14/min its beats may be too few for the sums.
func hasUncountableRhythm(c stat.PatientTrend, f stat.FiveMinutes) bool {
	kinds := []event.Kind{event.VentricularTachycardia, event.VentricularFibrillation, event.Asystole}
	return slices.ContainsFunc(c.Events, func(e stat.Event) bool {
		overlaps := e.From.Before(f.From.Add(epochLength)) && f.From.Before(e.To)
		isSlowThroughout := e.Kind == event.Bradycardia && !e.From.After(f.From) && e.To.Sub(f.From) >= epochLength-event.MinAsystole
		return overlaps && (isSlowThroughout || slices.Contains(kinds, e.Kind))
	})
}

func areConsecutive(epochs []stat.FiveMinutes) bool {
	return epochs[len(epochs)-1].From.Sub(epochs[0].From) == time.Duration(len(epochs)-1)*epochLength
}
