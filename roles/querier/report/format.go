package report

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"statnet/internal/cli"
)

func formatLength(window time.Duration) string { return cli.Count(roundLength(window)) }

// roundLength returns a duration in hours, or in minutes if it is under three hours and not a whole
// number of them.
func roundLength(window time.Duration) (n int, unit string) {
	if window%time.Hour != 0 && window < 3*time.Hour || window == 0 {
		return int(window.Minutes()), "minute"
	}
	return int(window.Round(time.Hour).Hours()), "hour"
}

// ShortLength returns a duration in short form, such as "24 h" or "90 min".
func ShortLength(window time.Duration) string {
	n, unit := roundLength(window)
	return fmt.Sprintf("%d %s", n, map[string]string{"minute": "min", "hour": "h"}[unit])
}

func plural(n int, word string) string {
	if n == 1 {
		return word
	}
	return word + "s"
}

// FormatWindow returns a window in the local time zone, such as "Wed 18 Nov 2026, 10:10 to 11:10
// UTC".
func FormatWindow(from, to time.Time) string {
	const day, clock = "Mon 2 Jan", "15:04"
	from, to = from.Local(), to.Local()
	until := to.Format(day + ", " + clock + " MST")
	if from.YearDay() == to.YearDay() && from.Year() == to.Year() {
		until = to.Format(clock + " MST")
	}
	return cli.FormatClock(from, day+" 2006, "+clock) + " to " + until
}

// joinSentences joins the non-empty parts, each capitalised and with a full stop.
func joinSentences(parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, Capitalise(strings.TrimSuffix(p, ".")+"."))
		}
	}
	return strings.Join(out, " ")
}

// Capitalise returns text with its first letter in upper case. The text may come from a peer, so it
// may be empty or not ASCII.
func Capitalise(text string) string {
	_, n := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:n]) + text[n:]
}

// ListNames joins names with commas. Beyond six it gives only the number of the rest.
func ListNames(names []string) string {
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// PatientFlags returns the flags with which a query names the patients.
func PatientFlags(patients []string) string {
	return "--patient " + strings.Join(patients, " --patient ")
}

// CountPatients returns "1 patient" or "2 patients".
func CountPatients(n int) string { return cli.Count(n, "patient") }

// maxNamed is the number of patients that a sentence names before it counts the rest.
const maxNamed = 6

// FormatSeconds returns a duration in hours and minutes without rounding, so that a missing epoch
// shows.
func FormatSeconds(seconds uint64) string {
	switch h, m := seconds/3600, seconds/60%60; {
	case h == 0:
		return fmt.Sprintf("%d min", m)
	case m == 0:
		return fmt.Sprintf("%d h", h)
	default:
		return fmt.Sprintf("%d h %d min", h, m)
	}
}

// FormatRange returns the shortest and the longest of some durations in seconds, or one if they are equal.
func FormatRange(seconds []uint64) string {
	least, most := slices.Min(seconds), slices.Max(seconds)
	if least == most {
		return FormatSeconds(least)
	}
	return FormatSeconds(least) + " to " + FormatSeconds(most)
}
