package store

import (
	"statnet/ecg/event"
	"statnet/ecg/strip"
)

// A source stores its beats every minute, but its findings only when the epoch ends or the source stops.
// A crash therefore leaves beats that were never analysed, and the epoch's summary calls their time lost
// signal. The store keeps the newest such time of each patient, so that [Store.LastHeartbeat] can tell it
// from signal that the analysis has rejected. It matters for minutes only, so no dump or export has it.

// restartSlack is how much lost signal the analysis may report beside a start or a stop of the source.
const restartSlack = 15 * second

// noteUnanalysed stores the time that a crash has left without findings before the run of a later trace.
// earlier holds the stored findings of the same epoch.
func (p patient) noteUnanalysed(earlier, later strip.Trace) error {
	from := later.Epoch * epochUs
	if later.Found == nil || later.Since <= from {
		return nil
	}
	if earlier.Found != nil {
		from = startOfLoss(earlier.Found.Events, later.Since)
	}
	// After a clean stop, the time until the next run has no beats. A damaged row counts as none.
	if b, ok, _ := p.lastBeat(later.Since); !ok || b.At < from+restartSlack {
		return nil
	}
	return p.setValue(kindUnanalysed, append(timeKey(from), timeKey(later.Since)...))
}

// startOfLoss returns the start of the lost signal that reaches a time, or else that time.
func startOfLoss(events []event.Event, at int64) int64 {
	for _, e := range events {
		if e.Kind == event.SignalLost && e.From < at && at <= e.To {
			return e.From
		}
	}
	return at
}

// readUnanalysed returns the time that [patient.noteUnanalysed] has stored. A damaged value counts as none.
func (p patient) readUnanalysed() Segment {
	body, _ := p.value(kindUnanalysed)
	if body == nil {
		return Segment{}
	}
	return Segment{keyTime(body), keyTime(body[8:])}
}

// discardUnanalysed deletes that time if it lies in epoch k or later.
func (p patient) discardUnanalysed(k int64) error {
	if p.readUnanalysed().From/epochUs < k {
		return nil
	}
	return wrap(p.b.Delete(kindUnanalysed.name), "delete %s", kindUnanalysed.name)
}
