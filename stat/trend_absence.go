package stat

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// NotAdmitted is the reason of an [Absence] in which the patient had no stay. Such time is not missing.
const NotAdmitted = "not_admitted"

// Absence is a part of a trend's window about which the trend says nothing, for a known reason.
type Absence struct {
	Reason        string    `json:"reason"`            // [NotAdmitted], or why the result lacks this time
	Gateway       string    `json:"gateway,omitempty"` // that held the patient
	From          time.Time `json:"from"`
	To            time.Time `json:"to"`
	Ongoing       bool      `json:"ongoing,omitempty"` // it lasts until the window's end
	UnreadSeconds uint64    `json:"unread_seconds"`    // its share of the trend's UnreadSeconds
}

// Elsewhere is a part of a trend's window in which the patient was on an earlier gateway, in a stay that
// ended before the ledger kept stays. That gateway's recording is not in the trend.
type Elsewhere struct {
	Gateway       string    `json:"gateway"`
	From          time.Time `json:"from"`
	To            time.Time `json:"to"`
	BeganEarlier  bool      `json:"began_earlier,omitempty"` // before the window
	UnreadSeconds uint64    `json:"unread_seconds"`          // its share of the trend's UnreadSeconds
}

// AddAbsence appends a period to those of the trend. Time without data in it no longer counts as lost
// signal.
func (c *PatientTrend) AddAbsence(a Absence) {
	a.UnreadSeconds = c.removeLoss(a.From, a.To)
	c.Absences = append(c.Absences, a)
}

// AddElsewhere is like [PatientTrend.AddAbsence] for a period on an earlier gateway.
func (c *PatientTrend) AddElsewhere(p Elsewhere) {
	p.UnreadSeconds = c.removeLoss(p.From, p.To)
	c.Elsewhere = append(c.Elsewhere, p)
}

// removeLoss takes [from, to) out of the lost signal, and returns how much that was. Unread time before
// it no longer ends the signal, because the trend does not show what followed.
func (c *PatientTrend) removeLoss(from, to time.Time) (seconds uint64) {
	var covered, lasted time.Duration
	events, count := c.Events[:0:0], uint64(0)
	for _, e := range c.Events {
		if e.Kind != event.SignalLost {
			e.Ongoing = e.Ongoing && (!e.Kind.Unread() || !e.From.Before(from))
			events = append(events, e)
			continue
		}
		covered += e.Duration()
		for _, rest := range e.without(from, to) {
			events, count, lasted = append(events, rest), count+1, lasted+rest.Duration()
		}
	}
	seconds = uint64((covered - lasted) / time.Second)
	slices.SortStableFunc(events, ByUrgency)
	c.Events = events
	for i, t := range c.EventTotals {
		if t.Kind == event.SignalLost {
			c.EventTotals[i].Count, c.EventTotals[i].Seconds = count+t.Unlisted, t.Seconds-min(seconds, t.Seconds)
		}
	}
	c.EventTotals = slices.DeleteFunc(c.EventTotals, func(t EventTotal) bool { return t.Count == 0 })
	return seconds
}

// without returns the parts of an event that lie outside [from, to).
func (e Event) without(from, to time.Time) (parts []Event) {
	if !e.From.Before(to) {
		return []Event{e}
	}
	if before := e; e.From.Before(from) {
		if before.Ongoing = false; e.To.After(from) {
			before.To = from
		}
		parts = append(parts, before)
	}
	if after := e; e.To.After(to) {
		after.From, after.BeganEarlier = to, false
		parts = append(parts, after)
	}
	return parts
}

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
