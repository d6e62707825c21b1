package query

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestFlagErrors checks that every error names the flag, its value and a valid value.
func TestFlagErrors(t *testing.T) {
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	good := flags{stat: "mean", signal: "rr", window: "24h", timeout: 2 * time.Minute}
	var out bytes.Buffer
	for _, tt := range []struct {
		name   string
		change func(f *flags)
	}{
		{"no statistic", func(f *flags) { f.stat = "" }},
		{"unknown statistic", func(f *flags) { f.stat = "entropy" }},
		{"unknown signal", func(f *flags) { f.signal = "spo2" }},
		{"signal that the statistic has not", func(f *flags) { f.stat, f.signal = "rmssd", "hr" }},
		{"negative window", func(f *flags) { f.window = "-1h" }},
		{"window without unit", func(f *flags) { f.window = "30" }},
		{"window and from", func(f *flags) { f.from = "2h" }},
		{"no window", func(f *flags) { f.window, f.purpose = "", "clinical" }},
		{"to without from", func(f *flags) { f.window, f.to = "", "2h" }},
		{"window that is a time", func(f *flags) { f.window = "8:00" }},
		{"from the future", func(f *flags) { f.window, f.from = "", "24 Dec 2026" }},
		{"a time of day on two days", func(f *flags) { f.window, f.from, f.to = "", "18 Nov 8:00", "11:00" }},
		{"from after to", func(f *flags) { f.window, f.from, f.to = "", "1h", "2h" }},
		{"from that is no time", func(f *flags) { f.window, f.from, f.to = "", "soon", "1h" }},
		{"quantile of 1", func(f *flags) { f.stat, f.quantile = "quantile", 1 }},
		{"negative quantile", func(f *flags) { f.stat, f.quantile = "quantile", -0.5 }},
		{"no quantile", func(f *flags) { f.stat = "quantile" }},
		{"65 bins", func(f *flags) { f.stat, f.bins = "histogram", 65 }},
		{"timeout of 9 s", func(f *flags) { f.timeout = 9 * time.Second }},
		{"timeout of 25 h", func(f *flags) { f.timeout = 25 * time.Hour }},
		{"quantile of a mean", func(f *flags) { f.quantile = 0.9 }},
		{"bins of a mean", func(f *flags) { f.bins = 16 }},
		{"one bin", func(f *flags) { f.stat, f.bins = "histogram", 1 }},
		{"receipt of a series", func(f *flags) { f.stat, f.receipt = "series", "r.tar" }},
		{"receipt of a week's profile", func(f *flags) { f.stat, f.window, f.receipt = "profile", "7d", "r.tar" }},
		{"unknown purpose", func(f *flags) { f.purpose = "curiosity" }},
		{"course of a cohort", func(f *flags) { f.stat, f.cohort = "course", cohortFlag{"ward-a"} }},
		{"course for research", func(f *flags) { f.stat, f.purpose = "course", "research" }},
		{"patient and cohort", func(f *flags) { f.patients, f.cohort = []string{"p-0001"}, cohortFlag{"ward-a"} }},
	} {
		f := good
		tt.change(&f)
		_, err := f.parse(now)
		fmt.Fprintf(&out, "# %s\n", tt.name)
		if code := cli.Report(&out, err); code != cli.Usage {
			t.Errorf("%s: exit code %d, want %d: %v", tt.name, code, cli.Usage, err)
		}
	}
	testkit.Golden(t, "testdata/flags.txt", out.Bytes())
}

func TestTimes(t *testing.T) {
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name     string
		f        flags
		from, to time.Duration // before now
	}{
		{"a window is as long as it says, and ends where epochs have settled", flags{window: "1h"}, 65 * time.Minute, 5 * time.Minute},
		{"durations back", flags{from: "3h", to: "1h"}, 3 * time.Hour, time.Hour},
		{"a duration back, until now", flags{from: "1 hour"}, 65 * time.Minute, 5 * time.Minute},
		{"the same, said", flags{from: "1 hour ago", to: "Now"}, 65 * time.Minute, 5 * time.Minute},
		{"a day until now", flags{from: "yesterday"}, 36 * time.Hour, 0},
		{"a whole day", flags{window: "yesterday"}, 36 * time.Hour, 12 * time.Hour},
		{"a day that is not over", flags{window: "today"}, 12 * time.Hour, 0},
		{"a night", flags{from: "22:00", to: "6:00"}, 14 * time.Hour, 6 * time.Hour},
		{"a day's end is its beginning", flags{from: "17 Nov", to: "18 Nov"}, 84 * time.Hour, 60 * time.Hour},
		{"a day to the same day is all of it", flags{from: "yesterday", to: "Yesterday"}, 36 * time.Hour, 12 * time.Hour},
		{"times", flags{from: "2026-11-20T00:00:00Z", to: "2026-11-20T12:00:00+01:00"}, 12 * time.Hour, time.Hour},
	} {
		from, to, err := tt.f.parseWindow(now)
		if err != nil || !from.Equal(now.Add(-tt.from)) || !to.Equal(now.Add(-tt.to)) {
			t.Errorf("%s: [%v, %v), %v", tt.name, from, to, err)
		}
	}
}

func TestTimesWithAnOffset(t *testing.T) {
	want := time.Date(2026, 12, 28, 7, 0, 0, 0, time.UTC)
	for _, text := range []string{"2026-12-28 08:00:00+01:00", "2026-12-28 08:00:00.000000000+01:00", "2026-12-28 08:00:00 +0100", "2026-12-28 08:00:00+01", "2026-12-28T08:00+01:00", "2026-12-28 07:00:00z"} {
		if got, err := parseTime(text, want.Add(time.Hour)); err != nil || !got.from.Equal(want) {
			t.Errorf("%s: %v, %v, want %v", text, got.from, err, want)
		}
	}
}

// TestNothingBetween checks that the error for an empty or reversed window explains how it was read
// and suggests a valid one.
func TestNothingBetween(t *testing.T) {
	for _, tt := range []struct{ now, from, to, want string }{
		{"08:22", "8:00", "20:00", `--to 20:00: today 20:00 is still to come; try --from "yesterday 08:00" --to "yesterday 20:00"`},
		{"08:22", "yesterday 21:00", "20:00", `--to 20:00: today 20:00 is still to come; try --from "Tue 22 Dec 21:00" --to "yesterday 20:00"`},
		{"08:22", "8:00", "8:00", `--to 8:00: tomorrow 08:00 is still to come; try --from "yesterday 08:00" --to "today 08:00"`},
		{"13:00", "20 Dec 8:00", "12:00", `--to 12:00: is Sun 20 Dec 12:00 or Thu 24 Dec 12:00; try --to "Sun 20 Dec 12:00"`},
		{"13:00", "20 Dec 22:00", "6:00", `--to 6:00: is Mon 21 Dec 06:00 or Thu 24 Dec 06:00; try --to "Mon 21 Dec 06:00"`},
		{"13:00", "20 Dec 2025 8:00", "12:00", `--to 12:00: is Sat 20 Dec 12:00 or Thu 24 Dec 12:00; try --to "20 Dec 2025 12:00"`},
		{"08:22", "now", "now", `--from now: must be before now, e.g. --from yesterday`},
		{"08:22", "25 Dec 2026", "8:00", `--from "25 Dec 2026": must be before --to 8:00, e.g. --from 2h --to 1h`},
		{"07:59", "last night", "", `--from "last night": has no hours of its own; try from yesterday 20:00 to now`},
	} {
		now, err := time.ParseInLocation("2006-01-02 15:04", "2026-12-24 "+tt.now, in(t, "Europe/Berlin"))
		must.OK(t, err)
		if from, to, err := (&flags{from: tt.from, to: tt.to}).parseWindow(now); err == nil || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("at %s: %v to %v, %v\nwant %s", tt.now, from, to, err, tt.want)
		}
	}
}

// TestFlagsBecomeASpec uses the smallest and largest values that are allowed.
func TestFlagsBecomeASpec(t *testing.T) {
	now := time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name string
		f    flags
		want querier.Request // without its window
	}{
		{"the smallest", flags{stat: "quantile", signal: "rr", quantile: 0.000001, timeout: 10 * time.Second},
			querier.Request{Spec: stat.Spec{Statistic: stat.Quantile, Signal: stat.RR, QuantilePPM: 1}, Timeout: 10 * time.Second}},
		{"the largest", flags{stat: "quantile", signal: "hr", quantile: 0.999999, timeout: 24 * time.Hour},
			querier.Request{Spec: stat.Spec{Statistic: stat.Quantile, Signal: stat.HR, QuantilePPM: 999_999}, Timeout: 24 * time.Hour}},
		{"a trend", flags{stat: "trend", signal: "rr", ecg: true, timeout: time.Minute, timeoutSet: true},
			querier.Request{Spec: stat.Spec{Statistic: "course", Signal: stat.RR, ECG: true}, Timeout: time.Minute}},
		{"its stored name", flags{stat: "course", signal: "rr", ecg: true, timeout: time.Minute, timeoutSet: true},
			querier.Request{Spec: stat.Spec{Statistic: "course", Signal: stat.RR, ECG: true}, Timeout: time.Minute}},
		{"two bins", flags{stat: "histogram", signal: "rr", bins: 2, timeout: time.Minute, cohort: cohortFlag{"ward-a"}, purpose: "research", minCohort: 12},
			querier.Request{Spec: stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 2}, Timeout: time.Minute, Cohort: "ward-a", Purpose: "research", MinCohort: 12}},
		{"64 bins", flags{stat: "histogram", signal: "rr", bins: 64, timeout: time.Minute, patients: []string{"p-1", "p-2"}, purpose: "clinical",
			receipt: "r.tar", reverify: true},
			querier.Request{Spec: stat.Spec{Statistic: stat.Histogram, Signal: stat.RR, Bins: 64}, Timeout: time.Minute, Patients: []string{"p-1", "p-2"}, Purpose: "clinical", Reverify: true, WithBlobs: true}},
	} {
		tt.f.window, tt.want.EndsNow = "1h", true
		got, err := tt.f.parse(now)
		if tt.want.From, tt.want.To = got.From, got.To; err != nil || !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%s: %+v, %v, want %+v", tt.name, got, err, tt.want)
		}
	}
}

// TestAdvisedCommandParses reads the command with which the querier advises to lift a restriction.
func TestAdvisedCommandParses(t *testing.T) {
	cmd := Command()
	must.OK(t, cmd.ParseFlags(strings.Fields("--stat mean --signal rr --cohort ward-a --purpose clinical --from 2026-11-18T02:10:00Z --to 2026-11-18T09:10:00Z")))
	flag := func(name string) string { return cmd.Flag(name).Value.String() }
	at := func(hour int) time.Time { return time.Date(2026, 11, 18, hour, 10, 0, 0, time.UTC) }
	ask, err := Form{Statistic: flag("stat"), Signal: flag("signal"), Cohort: flag("cohort"), From: flag("from"), To: flag("to")}.Ask(at(11))
	must.OK(t, err)
	must.Equal(t, ask, querier.Request{Spec: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, Cohort: "ward-a", From: at(2), To: at(9), Timeout: defaultTimeout})
}

// TestPatientsComeAsLists also checks that an empty value does not turn into a query about everybody.
func TestPatientsComeAsLists(t *testing.T) {
	must.Equal(t, splitPatients([]string{"p-1,p-2", "p-3\r\np-4\r\n", "p-5"}), []string{"p-1", "p-2", "p-3", "p-4", "p-5"})
	must.Equal(t, splitPatients([]string{"\n"}), []string{""})
	must.Equal(t, splitPatients(nil), nil)
}
