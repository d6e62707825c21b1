package query

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/config"
	"statnet/roles/querier"
)

// The parsers accept any letter case and spacing, units in words, and local dates. They refuse
// ambiguous input with an error that gives both readings.

// statisticAliases maps other common names to those of statistics.
var statisticAliases = map[string]string{"sdnn": "stddev", "std": "stddev", "sd": "stddev", "var": "variance", "avg": "mean", "average": "mean", "percentile": "quantile", "trends": "trend"}

func parseStatistic(text string) string {
	name := strings.ToLower(strings.TrimSpace(text))
	if known, ok := statisticAliases[name]; ok {
		return known
	}
	return config.Word(name)
}

// writtenUnits matches the units that parseDuration shortens for [config.ParseDuration]. It does
// not match "M", which could mean months, so that is refused.
var writtenUnits = regexp.MustCompile(`\s*((?i:weeks?|days?|hours?|hrs?|minutes?|mins?|seconds?|secs?|[whd])|m)\b\s*`)

func parseDuration(text string) (config.Duration, error) {
	short := writtenUnits.ReplaceAllStringFunc(strings.TrimSpace(text), func(unit string) string {
		return strings.ToLower(strings.TrimSpace(unit)[:1])
	})
	return config.ParseDuration(short)
}

var (
	ago     = regexp.MustCompile(`(?i)^(?:(?:last|past) (\d))?(.*?)(?: ago)?$`)
	inWords = regexp.MustCompile(`(?i)\b(an?|one|two|three|four|five|six|seven|eight|nine|ten|eleven|twelve) `)
	months  = regexp.MustCompile(`(?i)^(\d+) ?(month|year)s?$`)
)

var numberWords = strings.Fields("one two three four five six seven eight nine ten eleven twelve")

// parseAgo parses a duration such as "3 days ago" and returns that time. Months and years follow
// the calendar.
func parseAgo(text string, now time.Time) (time.Time, error) {
	text = inWords.ReplaceAllStringFunc(text, func(word string) string {
		n := slices.Index(numberWords, strings.ToLower(strings.TrimSpace(word)))
		return strconv.Itoa(max(n, 0)+1) + " " // "a" is one
	})
	text = ago.ReplaceAllString(text, "$1$2")
	if _, err := time.Parse("15.04", text); err == nil {
		return now, timeErrorf("has no unit; try %s", strings.Replace(text, ".", ":", 1))
	}
	if isNumber(text) {
		return now, timeError("has no unit; try 24h")
	}
	if number, ok := strings.CutSuffix(text, "M"); ok && isNumber(strings.TrimSpace(number)) {
		return now, timeErrorf("is minutes or months; try %s min or %[1]s months", strings.TrimSpace(number))
	}
	if m := months.FindStringSubmatch(text); m != nil {
		n, err := strconv.Atoi(m[1])
		if err != nil || n > 1000 {
			return now, errNoTime
		}
		if n == 0 {
			return now, errNoLength
		}
		if strings.EqualFold(m[2], "year") {
			n *= 12
		}
		return monthsBefore(now, n), nil
	}
	d, err := parseDuration(text)
	if err != nil {
		return now, errNoTime
	}
	if d <= 0 {
		return now, errNoLength
	}
	return now.Add(-d.Std()), nil
}

// monthsBefore returns the same day n months earlier, or the last day of that month if it is
// shorter.
func monthsBefore(t time.Time, n int) time.Time {
	before := t.AddDate(0, -n, 0)
	if before.Day() != t.Day() {
		before = before.AddDate(0, 0, -before.Day())
	}
	return before
}

// Form holds the fields of the dashboard's query form.
type Form struct{ Statistic, Signal, Window, From, To, Cohort, Patient string }

// Ask parses the fields as `statnet query` parses its flags, with the same errors.
func (f Form) Ask(now time.Time) (querier.Request, error) {
	typed := &flags{stat: f.Statistic, signal: f.Signal, window: f.Window, from: f.From, to: f.To, cohort: cohortFlag{f.Cohort}, timeout: defaultTimeout}
	if f.Patient != "" {
		typed.patients = []string{f.Patient}
	}
	return typed.parse(now)
}

func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}
