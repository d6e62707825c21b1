package stat

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// Period is a half-open range of time. The zero value is empty.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Length returns the duration of the period, which is 0 unless From is before To.
func (p Period) Length() time.Duration { return max(p.To.Sub(p.From), 0) }

// Before returns the part of the period before t.
func (p Period) Before(t time.Time) Period {
	if t.Before(p.To) {
		p.To = t
	}
	return p
}

// Since returns the part of the period from t on.
func (p Period) Since(t time.Time) Period {
	if t.After(p.From) {
		p.From = t
	}
	return p
}

// Outside returns the parts of the period that lie before and after a window.
func (p Period) Outside(window Period) (parts []Period) {
	for _, part := range []Period{p.Before(window.From), p.Since(window.To)} {
		if part.Length() > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}

// UntilFileEnd returns the trend without the lost signal in AfterFile. It does not modify c. Unlike after
// [PatientTrend.AddAbsence], an event that lasts until the file's end stays ongoing.
func (c PatientTrend) UntilFileEnd() PatientTrend {
	if c.AfterFile == nil {
		return c
	}
	var removed, afterLastBeat time.Duration
	var dropped uint64
	events := c.Events[:0:0]
	for _, e := range c.Events {
		if e.Kind != event.SignalLost || !e.To.After(c.AfterFile.From) {
			events = append(events, e)
			continue
		}
		removed += e.Duration()
		e.To = c.AfterFile.From
		if e.Duration() <= event.PauseOver { // a file ends somewhere between two beats
			dropped, afterLastBeat = dropped+1, afterLastBeat+max(e.Duration(), 0)
			continue
		}
		events, removed = append(events, e), removed-e.Duration()
	}
	c.UnreadSeconds -= min(roundSeconds(afterLastBeat), c.UnreadSeconds)
	slices.SortStableFunc(events, ByUrgency)
	totals := slices.Clone(c.EventTotals)
	if i := slices.IndexFunc(totals, func(t EventTotal) bool { return t.Kind == event.SignalLost }); i >= 0 {
		totals[i].Count -= min(dropped, totals[i].Count)
		totals[i].Seconds -= min(roundSeconds(removed), totals[i].Seconds)
	}
	c.Events, c.EventTotals = events, slices.DeleteFunc(totals, func(t EventTotal) bool { return t.Count == 0 })
	return c
}
