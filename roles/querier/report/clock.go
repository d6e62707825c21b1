package report

import (
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// longestDay is the longest window that is shown as one day: the day on which summer time ends.
const longestDay = 25 * time.Hour

const timeOfDay, weekdayAndTime = "15:04", "Mon 15:04"

// ClockUntil returns the function that writes the times of a window that ends at end, in the reader's time zone.
// A time has its weekday if it lies before the window's last day, or if the window is longer than a day. A week
// has one weekday twice, so the times of its first day have the date too.
func ClockUntil(end time.Time, window time.Duration) func(time.Time) string {
	return func(t time.Time) string { return cli.FormatClock(t.Local(), layoutOf(t, end, window)) }
}

// FormatTimeOfDay returns a local time without its day: "11:10".
func FormatTimeOfDay(t time.Time) string { return cli.FormatClock(t.Local(), timeOfDay) }

// ExactClockUntil is [ClockUntil] with seconds.
func ExactClockUntil(end time.Time, window time.Duration) func(time.Time) string {
	return func(t time.Time) string { return cli.FormatClock(t.Local(), layoutOf(t, end, window)+":05") }
}

func layoutOf(t, end time.Time, window time.Duration) string {
	switch {
	case isBeforeLastDay(t, end.AddDate(0, 0, -6)):
		return "Mon 2 Jan 15:04"
	case window > longestDay, isBeforeLastDay(t, end):
		return weekdayAndTime
	}
	return timeOfDay
}

// isBeforeLastDay reports whether t lies before the last local day of a window that ends at end.
func isBeforeLastDay(t, end time.Time) bool {
	year, month, day := end.Add(-time.Nanosecond).Local().Date()
	return t.Before(time.Date(year, month, day, 0, 0, 0, 0, time.Local))
}

// clockOf is [ClockUntil] for a trend.
func clockOf(c stat.PatientTrend, window time.Duration) func(time.Time) string {
	return ClockUntil(windowEndOf(c), window)
}

// windowEndOf returns the end of a trend's window, which its epochs, lost signal and absences
// together reach.
func windowEndOf(c stat.PatientTrend) (end time.Time) {
	reach := func(t time.Time) {
		if t.After(end) {
			end = t
		}
	}
	for _, f := range c.FiveMinutes {
		reach(f.From.Add(seconds(stat.EpochSeconds)))
	}
	for _, e := range c.Events {
		reach(e.To)
	}
	for _, a := range c.Absences {
		reach(a.To)
	}
	for _, p := range c.Elsewhere {
		reach(p.To)
	}
	if c.AfterFile != nil {
		reach(c.AfterFile.To)
	}
	return end
}
