package report

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"statnet/internal/cli"
)

func formatLength(window time.Duration) string { return cli.Count(roundLength(window)) }

// roundLength is a length in hours, or in minutes where hours would be off by much.
func roundLength(window time.Duration) (n int, unit string) {
	if window%time.Hour != 0 && window < 3*time.Hour || window == 0 {
		return int(window.Minutes()), "minute"
	}
	return int(window.Round(time.Hour).Hours()), "hour"
}

// ShortLength is a window's length for a place with little room.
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

// FormatWindow writes a window in the reader's own time.
func FormatWindow(from, to time.Time) string {
	const day, clock = "Mon 2 Jan", "15:04"
	from, to = from.Local(), to.Local()
	until := to.Format(day + ", " + clock + " MST")
	if from.YearDay() == to.YearDay() && from.Year() == to.Year() {
		until = to.Format(clock + " MST")
	}
	return from.Format(day+" 2006, "+clock) + " to " + until
}

// joinSentences joins what is not empty, each with a capital and a full stop.
func joinSentences(parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, Capitalise(strings.TrimSuffix(p, ".")+"."))
		}
	}
	return strings.Join(out, " ")
}

// Capitalise begins a text with a capital letter. It may be a peer's: empty, or not ASCII.
func Capitalise(text string) string {
	_, n := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:n]) + text[n:]
}

// ListNames writes names for people: at most maxNamed of them.
func ListNames(names []string) string {
	if more := len(names) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), more)
	}
	return strings.Join(names, ", ")
}

// maxNamed is the number of patients that a sentence names before it counts the rest.
const maxNamed = 6

// FormatSeconds writes a duration without rounding, so that a missing epoch shows.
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
