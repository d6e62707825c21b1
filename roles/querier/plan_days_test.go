package querier

import (
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

const wholeDay = config.Duration(24 * time.Hour)

func TestAWindowThatEndsNowMovesBackToWholeDays(t *testing.T) {
	at := func(text string) time.Time {
		parsed, err := time.Parse("2006-01-02 15:04:05", "2027-01-"+text)
		must.OK(t, err)
		return parsed
	}
	const says = "The policy allows only whole days (UTC), so the window is the last whole "
	for _, tt := range []struct {
		now, from, to string
		hours         time.Duration
		grain         config.Duration
		want          []string
	}{
		{"05 17:00:00", "04 00:00:00", "05 00:00:00", 24, wholeDay, []string{says + "day, 2027-01-04."}},
		{"05 00:02:59", "03 00:00:00", "04 00:00:00", 24, wholeDay, []string{says + "day, 2027-01-03."}},
		{"05 00:03:00", "04 00:00:00", "05 00:00:00", 24, wholeDay, nil},
		{"05 17:00:00", "04 00:00:00", "05 00:00:00", 36, wholeDay, []string{says + "day, 2027-01-04."}},
		{"05 17:00:00", "02 00:00:00", "05 00:00:00", 72, wholeDay, []string{says + "days, 2027-01-02 to 2027-01-04."}},
		{"05 17:00:00", "04 17:00:00", "05 16:00:00", 24, config.DefaultResearchGrain, nil},
		{"05 17:00:00", "04 16:55:00", "05 16:55:00", 24, config.DefaultGrain, nil},
	} {
		ask := Request{EndsNow: true}
		ask.From, ask.To = WindowEndingNow(tt.hours*time.Hour, at(tt.now))
		got, err := ask.onGrain(Window{ask.From.Unix(), ask.To.Unix()}, tt.grain)
		must.OK(t, err)
		must.Equal(t, got, Window{at(tt.from).Unix(), at(tt.to).Unix()})
		must.Equal(t, ask.movedWarnings(got), tt.want)
	}
}

func TestWhatWholeDaysDoNotAllow(t *testing.T) {
	const noon = 20_000*day + day/2
	_, err := Request{}.onGrain(Window{noon, noon + day}, wholeDay)
	checkError(t, err, cli.Usage, "holds no whole 1d", "--window 1d")
	_, err = Request{EndsNow: true}.onGrain(Window{noon, noon + day - 300}, wholeDay)
	checkError(t, err, cli.Usage, "holds no whole 1d")
	_, err = Request{EndsNow: true, Spec: stat.Spec{Statistic: series}}.onGrain(Window{noon, noon + day}, wholeDay)
	checkError(t, err, cli.Usage, "--stat series: shows hours")
}

func TestACohortWithoutAWholeDaySaysWhenItHasOne(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.Must("operator/op-1", l.Policy("version: 1\ncohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006, p-0007]}]\n"+
		"gateways: [{id: gw-1, server: s1, patients: [p-0001, p-0002, p-0007]}]\n"+
		"policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 7, grain: 1d, purpose: clinical}]\n"))
	_, q := fakeClusterOf(t, l)
	ask := Request{Spec: stat.Spec{Statistic: stat.Mean, Signal: stat.RR}, EndsNow: true, Timeout: time.Minute}
	ask.From, ask.To = WindowEndingNow(24*time.Hour, q.Now())
	when := "repeat the query after " + ask.To.UTC().Truncate(24*time.Hour).Add(24*time.Hour).Format("2 Jan 2006") + " 00:03 UTC"

	_, err := q.Run(t.Context(), ask)
	must.Contains(t, textOf(err), "only whole days")
	checkError(t, err, codeOf(err), when)
	_, err = q.DryRun(t.Context(), ask, false)
	must.Contains(t, explain.Page(err).Next, when)
}
