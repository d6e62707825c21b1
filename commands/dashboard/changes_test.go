package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
)

// at returns the entry of a query, run at day, for the two hours before it.
func at(day time.Time, key, whom, rate string, weekly bool) entry {
	rec := &record.Query{From: uint64(day.Add(-2 * time.Hour).Unix()), To: uint64(day.Unix()), NotAfter: uint64(day.Add(5 * time.Minute).UnixMilli())}
	return entry{key: key, Length: 2 * time.Hour, Weekly: weekly, Record: rec,
		Shown: &outcome.Stored{From: day.Add(-2 * time.Hour), To: day, Page: &report.Page{Whom: whom, Badge: report.Badge{Icon: report.IconOK}, Figures: []report.Figure{{Name: "Mean heart rate", Value: rate, Unit: "/min"}}}}}
}

// TestChange checks that only results with the same patients and first figure are compared.
func TestChange(t *testing.T) {
	day := time.Date(2026, 12, 21, 9, 0, 0, 0, time.UTC)
	for _, tt := range []struct{ whomThen, whomNow, then, now, want string }{
		{"p", "p", "73", "76", "up from 73 /min"},
		{"p", "p", "1\u202f073", "76", "down from 1\u202f073 /min"},
		{"p", "p", "76", "76", "as before"},
		{"9 of 9 patients", "6 of 9 patients", "73", "76", "not comparable: different patients"},
		{"p", "p", "–", "76", ""},
	} {
		got, moved := describeChange(at(day.AddDate(0, 0, -1), "", tt.whomThen, tt.then, false), at(day, "", tt.whomNow, tt.now, false))
		if got != tt.want || moved != strings.Contains(tt.want, " from ") {
			t.Errorf("%+v: %q, moved %t", tt, got, moved)
		}
	}
	for apart, want := range map[time.Duration]string{0: "up from 73 /min; the same hours", 30 * time.Minute: "up from 73 /min; 90 min in common", 118 * time.Minute: "up from 73 /min", 2 * time.Hour: "up from 73 /min"} {
		if got, _ := describeChange(at(day, "", "p", "73", false), at(day.Add(apart), "", "p", "76", false)); got != want {
			t.Errorf("%v later: %q, want %q", apart, got, want)
		}
	}
	other := at(day.AddDate(0, 0, -1), "", "p", "95.8", false)
	other.Shown.Page.Figures[0].Name = "Irregular rhythm"
	if got, _ := describeChange(other, at(day, "", "p", "76", false)); got != "" {
		t.Errorf("an answer without that figure: %q", got)
	}
	other.Shown.Page.Figures = append(other.Shown.Page.Figures, report.Figure{Name: "Mean heart rate", Value: "73", Unit: "/min"})
	if got, _ := describeChange(other, at(day, "", "p", "76", false)); got != "" {
		t.Errorf("a figure that stood second: %q", got)
	}
	newer, older := at(day, "k", "p", "76", false), at(day.AddDate(0, 0, -1), "k", "p", "73", false)
	unjudged := at(day, "k", "p", "40", false)
	unjudged.Shown.Page.Finding = &report.Finding{Unjudged: true}
	first, _ := describeChange(unjudged, newer)
	if then, _ := describeChange(older, unjudged); first != "" || then != "" {
		t.Errorf("an answer that could not be judged: %q, %q", first, then)
	}
	newer.Change, newer.moved = describeChange(older, newer)
	newer.Shown.Page.Figures[0].Note = "without 26 % of the beats"
	if n := newsOf([]entry{unjudged, newer, older}); len(n) != 0 {
		t.Errorf("the latest answer could not be judged, and the one before is news: %+v", n)
	}
	if n := newsOf([]entry{newer, older, at(day, "other", "p", "60", false)}); len(n) != 1 || n[0].Value != "76" || n[0].Text != "up from 73 /min; without 26 % of the beats" || !strings.Contains(string(n[0].Trend), "<polyline") {
		t.Errorf("news %+v", n)
	}
}

// TestTheOrderOfWindows checks that results are compared in window order, not in query order.
func TestTheOrderOfWindows(t *testing.T) {
	four := time.Date(2026, 12, 24, 4, 0, 0, 0, time.Local)
	about := func(to, asked time.Time, value string) entry {
		e := at(to, "k", "p", value, false)
		e.Record.NotAfter = uint64(asked.Add(5 * time.Minute).UnixMilli())
		return e
	}
	first := about(four, four.Add(time.Hour), "95.8")                      // 02:00 to 04:00
	second := about(four.Add(-2*time.Hour), four.Add(61*time.Minute), "0") // 00:00 to 02:00
	entries := addChanges([]entry{second, first})
	if entries[0].Change != "" || entries[1].Change != "up from 0 /min" {
		t.Errorf("changes %q and %q, want none and a rise", entries[0].Change, entries[1].Change)
	}
	if n := newsOf(entries); len(n) != 1 || n[0].Value != "95.8" || n[0].Text != "up from 0 /min" {
		t.Errorf("news %+v", n)
	}
}

// TestDue checks that a reminder is due from Monday until the query is repeated.
func TestDue(t *testing.T) {
	monday := time.Date(2026, 12, 21, 8, 0, 0, 0, time.Local)
	asked := at(monday.AddDate(0, 0, -4), "k", "p", "73", true)
	for _, tt := range []struct {
		name    string
		entries []entry
		now     time.Time
		want    int
	}{
		{"on Sunday", []entry{asked}, monday.AddDate(0, 0, -1), 0},
		{"on Monday", []entry{asked}, monday, 1},
		{"still on Thursday", []entry{asked}, monday.AddDate(0, 0, 3), 1},
		{"asked again on Monday", []entry{at(monday, "k", "p", "74", false), asked}, monday.AddDate(0, 0, 3), 0},
		{"another query on Monday", []entry{at(monday, "other", "p", "74", false), asked}, monday.AddDate(0, 0, 3), 1},
		{"a week later", []entry{at(monday, "k", "p", "74", false), asked}, monday.AddDate(0, 0, 7), 1},
	} {
		if got := dueReminders(tt.entries, tt.now); len(got) != tt.want {
			t.Errorf("%s: %d due, want %d", tt.name, len(got), tt.want)
		}
	}
}
