package stat

import (
	"slices"
	"time"

	"statnet/ecg/event"
)

// Elsewhere is a part of a course's window in which the patient was on an earlier gateway. That
// gateway's recording is not in the course.
type Elsewhere struct {
	Gateway       string    `json:"gateway"`
	From          time.Time `json:"from"`
	To            time.Time `json:"to"`
	BeganEarlier  bool      `json:"began_earlier,omitempty"` // before the window
	UnreadSeconds uint64    `json:"unread_seconds"`          // its share of the course's UnreadSeconds
}

// AddElsewhere appends a period to those of the course. Time without data in it no longer
// counts as lost signal.
func (c *PatientCourse) AddElsewhere(p Elsewhere) {
	var covered, lasted time.Duration
	events, count := c.Events[:0:0], uint64(0)
	for _, e := range c.Events {
		if e.Kind != event.SignalLost {
			events = append(events, e)
			continue
		}
		covered += e.Duration()
		for _, rest := range e.without(p.From, p.To) {
			events, count, lasted = append(events, rest), count+1, lasted+rest.Duration()
		}
	}
	p.UnreadSeconds = uint64((covered - lasted) / time.Second)
	slices.SortStableFunc(events, ByUrgency)
	c.Events, c.Elsewhere = events, append(c.Elsewhere, p)
	for i, t := range c.EventTotals {
		if t.Kind == event.SignalLost {
			c.EventTotals[i].Count, c.EventTotals[i].Seconds = count+t.Unlisted, t.Seconds-min(p.UnreadSeconds, t.Seconds)
		}
	}
	c.EventTotals = slices.DeleteFunc(c.EventTotals, func(t EventTotal) bool { return t.Count == 0 })
}

// without returns the parts of an event that lie outside [from, to).
func (e Event) without(from, to time.Time) (parts []Event) {
	if !e.From.Before(to) || !e.To.After(from) {
		return []Event{e}
	}
	if before := e; e.From.Before(from) {
		before.To, before.Ongoing = from, false
		parts = append(parts, before)
	}
	if after := e; e.To.After(to) {
		after.From, after.BeganEarlier = to, false
		parts = append(parts, after)
	}
	return parts
}
