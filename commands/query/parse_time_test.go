package query

import (
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/test/must"
)

func in(t testing.TB, zone string) *time.Location {
	t.Helper()
	loc, err := time.LoadLocation(zone)
	must.OK(t, err)
	return loc
}

// TestWhen parses times on a Thursday in Berlin, an hour ahead of UTC.
func TestWhen(t *testing.T) {
	now := time.Date(2026, 12, 24, 9, 30, 0, 0, in(t, "Europe/Berlin"))
	const day = "2006-01-02"
	for _, tt := range []struct{ text, from, to string }{
		{"now", "2026-12-24 09:30", ""},
		{"today", "2026-12-24", "2026-12-25"},
		{"Yesterday", "2026-12-23", "2026-12-24"},
		{"yesterday 8:00", "2026-12-23 08:00", ""},
		{" 8:00  YESTERDAY", "2026-12-23 08:00", ""},
		{"yesterday at 23:59:59", "2026-12-23 23:59:59", ""},
		{"8:00", "2026-12-24 08:00", ""},
		{"09:30", "2026-12-24 09:30", ""},
		{"09:31", "2026-12-23 09:31", ""},
		{"8 am", "2026-12-24 08:00", ""},
		{"10pm", "2026-12-23 22:00", ""},
		{"yesterday 8:30 p.m.", "2026-12-23 20:30", ""},
		{"12 am", "2026-12-24 00:00", ""},
		{"noon", "2026-12-23 12:00", ""},
		{"Monday noon", "2026-12-21 12:00", ""},
		{"midnight", "2026-12-24 00:00", ""},
		{"Monday", "2026-12-21", "2026-12-22"},
		{"last monday", "2026-12-21", "2026-12-22"},
		{"Fri", "2026-12-18", "2026-12-19"},
		{"last Thursday", "2026-12-17", "2026-12-18"},
		{"on Sunday at 6:15", "2026-12-20 06:15", ""},
		{"last week", "2026-12-14", "2026-12-21"},
		{"last month", "2026-11-01", "2026-12-01"},
		{"24 Dec 2026", "2026-12-24", "2026-12-25"},
		{"Dec 24 2026", "2026-12-24", "2026-12-25"},
		{"December 24th, 2026", "2026-12-24", "2026-12-25"},
		{"24 December", "2026-12-24", "2026-12-25"},
		{"25 December", "2025-12-25", "2025-12-26"},
		{"29 February", "2024-02-29", "2024-03-01"},
		{"Fri 18 Dec 15:04", "2026-12-18 15:04", ""},
		{"Fri 2026-12-18", "2026-12-18", "2026-12-19"},
		{"2026-12-18", "2026-12-18", "2026-12-19"},
		{"2026-12-18T08:00", "2026-12-18 08:00", ""},
		{"2026-12-18 08:00:05", "2026-12-18 08:00:05", ""},
		{"2026-12-18 08:00 UTC", "2026-12-18 09:00", ""},
		{"2026-12-18T08:00:00+02:00", "2026-12-18 07:00", ""},
		{"2026-12-18t08:00:00z", "2026-12-18 09:00", ""},
		{"18.12.2026 8:00", "2026-12-18 08:00", ""},
		{"3.4.2026", "2026-04-03", "2026-04-04"},
		{"12/18/2026", "2026-12-18", "2026-12-19"},
		{"18/12/2026 08:00", "2026-12-18 08:00", ""},
		{"14 days ago", "2026-12-10 09:30", "now"},
		{"two days ago", "2026-12-22 09:30", "now"},
		{"last Twelve hours", "2026-12-23 21:30", "now"},
		{"a week", "2026-12-17 09:30", "now"},
		{"an hour ago", "2026-12-24 08:30", "now"},
		{"last 24 hours", "2026-12-23 09:30", "now"},
		{"2026-10-25 02:30", "2026-10-25 02:30", "2026-10-25 02:30"}, // that came twice
		{"1d12h", "2026-12-22 21:30", "now"},
		{"2 Months", "2026-10-24 09:30", "now"}, // by the clock: an hour more than 61 days
		{"a year", "2025-12-24 09:30", "now"},
	} {
		got, err := parseTime(tt.text, now)
		want := map[string]string{"": tt.from, "now": now.Format("2006-01-02 15:04")}[tt.to]
		if want == "" {
			want = tt.to
		}
		for _, end := range []struct {
			got  time.Time
			want string
		}{{got.from, tt.from}, {got.to, want}} {
			layout := "2006-01-02 15:04:05"[:max(len(end.want), len(day))]
			if err != nil || end.got.In(now.Location()).Format(layout) != end.want || got.length != (tt.to == "now") {
				t.Errorf("%q = %v to %v (a length: %t), %v; want %s to %s", tt.text, got.from, got.to, got.length, err, tt.from, want)
				break
			}
		}
	}
}

// TestUnclearTimes checks that an ambiguous time is refused with its possible meanings or a valid
// alternative.
func TestUnclearTimes(t *testing.T) {
	now := time.Date(2026, 10, 26, 9, 30, 0, 0, in(t, "Europe/Berlin")) // a Monday; clocks went back in the night before
	for text, want := range map[string]string{
		"03/04/2026":       "is 3 April or 4 March; try 2026-04-03",
		"monday":           "is today or a week ago; try today or last Monday",
		"3M":               "is minutes or months; try 3 min or 3 months",
		"yesterday 2:30":   "came twice, as clocks went back; try 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00",
		"30":               "has no unit; try 24h",
		"7.30":             "has no unit; try 7:30",
		"last night":       "has no hours of its own; try from yesterday 20:00 to 8:00",
		"Sunday midnight":  "is where that day begins or where it ends; try 25 Oct 2026 0:00 or 26 Oct 2026 0:00",
		"FROM":             string(errNoTime),
		"13 pm":            string(errNoTime),
		"-1h":              "must be positive, e.g. 24h",
		"0 months":         "must be positive, e.g. 24h",
		"31 Feb 2026":      "is no day of the calendar; try 1 February",
		"Friday 24 Oct":    "is a Saturday; try 24 October 2026",
		"soon":             string(errNoTime),
		"":                 string(errNoTime),
		"at":               string(errNoTime),
		"utc":              string(errNoTime),
		"last":             string(errNoTime),
		"week":             string(errNoTime),
		"last week 8:00":   string(errNoTime),
		"yesterday today":  string(errNoTime),
		"yesterday 24 Oct": string(errNoTime),
		"now 8:00":         string(errNoTime),
		"25:00":            string(errNoTime),
		"2026-13-01":       string(errNoTime),
		"24.10.26":         string(errNoTime),
	} {
		if got, err := parseTime(text, now); err == nil || err.Error() != want {
			t.Errorf("%q = %v to %v, %v; want %s", text, got.from, got.to, err, want)
		}
	}
}

// TestDaysOfTheCalendar are as long as clocks make them.
func TestDaysOfTheCalendar(t *testing.T) {
	for _, tt := range []struct {
		zone, now, text string
		want            time.Duration
	}{
		{"Europe/Berlin", "2026-10-26T09:00:00+01:00", "yesterday", 25 * time.Hour},
		{"Europe/Berlin", "2026-03-30T09:00:00+02:00", "yesterday", 23 * time.Hour},
		{"Europe/Berlin", "2026-03-30T09:00:00+02:00", "last week", 167 * time.Hour},
		{"Europe/Berlin", "2026-03-30T09:00:00+02:00", "24h", 24 * time.Hour},
		{"America/Havana", "2026-03-09T09:00:00-04:00", "yesterday", 23 * time.Hour}, // it began at 1:00
		{"America/Havana", "2026-11-02T09:00:00-05:00", "yesterday", 25 * time.Hour}, // midnight came twice
		{"Asia/Kolkata", "2026-03-09T01:00:00+05:30", "yesterday", 24 * time.Hour},
	} {
		now, err := time.Parse(time.RFC3339, tt.now)
		must.OK(t, err)
		from, to, err := (&flags{window: tt.text}).parseWindow(now.In(in(t, tt.zone)))
		if err != nil || to.Sub(from) != tt.want {
			t.Errorf("%s in %s: %v to %v, %v; want %v", tt.text, tt.zone, from, to, err, tt.want)
		}
	}
	// 2:30 was skipped that night, and clocks showed 3:30.
	gap, err := parseTime("2026-03-29 02:30", time.Date(2026, 3, 30, 9, 0, 0, 0, in(t, "Europe/Berlin")))
	if want := time.Date(2026, 3, 29, 1, 30, 0, 0, time.UTC); err != nil || !gap.from.Equal(want) {
		t.Errorf("2:30 on 29 March = %v, %v, want %v", gap.from, err, want)
	}
}

// FuzzTimes checks that no input yields a window that ends before it begins.
func FuzzTimes(f *testing.F) {
	f.Add("yesterday", "", "", int64(1_793_000_000))
	f.Add("", "Monday 8:00", "now", int64(1_793_000_000))
	f.Add("", "24 Dec 2026", "12/31/2026", int64(1_793_000_000))
	f.Add("0 months", "", "", int64(1_793_000_000))
	f.Add("", "1h", "2h", int64(1_793_000_000))
	f.Add("last 2 months", "29 February", "1d12h", int64(1_793_000_000))
	f.Add("%!", "1h", "", int64(1_793_000_000)) // typed, not left by a wrong format
	zone := in(f, "Europe/Berlin")
	f.Fuzz(func(t *testing.T, window, start, end string, at int64) {
		now := time.Unix(at%(1<<33), 0).In(zone)
		from, to, err := (&flags{window: window, from: start, to: end}).parseWindow(now)
		if err == nil && !from.Before(to) {
			t.Errorf("--window %q --from %q --to %q at %v: %v to %v", window, start, end, now, from, to)
		}
		if err == nil {
			return
		}
		badFormat := strings.Contains(explain.Page(err).What, "%!") && !strings.Contains(window+start+end, "%!")
		if cli.CodeOf(err) != cli.Usage || badFormat {
			t.Errorf("--window %q --from %q --to %q: %v", window, start, end, err)
		}
	})
}

func TestTyped(t *testing.T) {
	for text, want := range map[string]string{"SDNN": "stddev", " Var ": "variance", "Mean": "mean", "Trend": "trend", "course": "trend", "RMSSD": "rmssd", "entropy": "entropy"} {
		if got := parseStatistic(text); got != want {
			t.Errorf("statistic %q = %q, want %q", text, got, want)
		}
	}
	for text, want := range map[string]time.Duration{
		"24 h": 24 * time.Hour, "3 days": 72 * time.Hour, "72h": 72 * time.Hour, "1 Day 12 Hours": 36 * time.Hour, "90 min": 90 * time.Minute,
		"30 m": 30 * time.Minute, "2W": 14 * 24 * time.Hour, "1d12h": 36 * time.Hour, "30m": 30 * time.Minute, "3M": 0, "30": 0, "h": 0, "": 0,
	} {
		got, err := parseDuration(text)
		if got.Std() != want || (err == nil) != (want > 0) {
			t.Errorf("duration %q = %v, %v, want %v", text, got, err, want)
		}
	}
}
