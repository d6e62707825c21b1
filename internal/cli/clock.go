package cli

import "time"

// FormatClock formats t with a layout that ends with the time of day. It adds the zone if clocks show that
// time twice, as they do for an hour when summer time ends.
func FormatClock(t time.Time, layout string) string {
	if isRepeated(t) {
		layout += " MST"
	}
	return t.Format(layout)
}

func isRepeated(t time.Time) bool {
	start, end := t.ZoneBounds()
	isFirst := !end.IsZero() && end.Sub(t) <= setBackAt(end)
	isSecond := !start.IsZero() && t.Sub(start) < setBackAt(start)
	return isFirst || isSecond
}

// setBackAt returns by how much the clocks of a time's zone are set back at that time.
func setBackAt(change time.Time) time.Duration {
	_, before := change.Add(-time.Second).Zone()
	_, after := change.Zone()
	return time.Duration(before-after) * time.Second
}
