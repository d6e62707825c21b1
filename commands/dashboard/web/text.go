package web

import (
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"

	"statnet/internal/cli"
)

// FormatDayTime returns a short local time, such as "today 08:00".
func FormatDayTime(t, now time.Time) string {
	if t.Local().Format(time.DateOnly) == now.Local().Format(time.DateOnly) {
		return "today " + cli.FormatClock(t.Local(), "15:04")
	}
	return FormatDateTime(t, now)
}

// FormatDateTime returns a local time with its date, for a text that may be printed.
func FormatDateTime(t, now time.Time) string {
	t = t.Local()
	if t.Year() == now.Local().Year() {
		return cli.FormatClock(t, "Mon 2 Jan 15:04")
	}
	return cli.FormatClock(t, "2 Jan 2006 15:04")
}

var digitRun = regexp.MustCompile(`\d+`)

// CompareNatural compares names in natural order: p-2 before p-10.
func CompareNatural(a, b string) int {
	wide := func(name string) string {
		return digitRun.ReplaceAllStringFunc(name, func(digits string) string { return fmt.Sprintf("%20s", digits) })
	}
	return strings.Compare(wide(a), wide(b))
}

// CleanLine returns what was typed as one line of printable text.
func CleanLine(typed string) string {
	words := strings.FieldsFunc(strings.ToValidUTF8(typed, " "), func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	})
	return strings.Join(words, " ")
}
