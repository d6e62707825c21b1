package dashboard

import (
	"testing"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// TestListNamesQueries checks that the list names a query by its statistic and signal, and shows
// the note of a figure.
func TestListNamesQueries(t *testing.T) {
	for _, tt := range []struct {
		spec stat.Spec
		want string
	}{
		{stat.Spec{Statistic: stat.Max, Signal: stat.RR}, "Longest interval"},
		{stat.Spec{Statistic: stat.Max, Signal: stat.HR}, "Fastest beats (five minutes of them)"},
		{stat.Spec{Statistic: stat.StdDev, Signal: stat.HR}, "Deviation of heart rates"},
		{stat.Spec{Statistic: stat.RMSSD, Signal: stat.RR}, "RMSSD"},
		{stat.Spec{Statistic: stat.Summary, Signal: stat.HR}, "Distribution"},
	} {
		k := querier.StoredQuery{Record: &record.Query{Statistic: string(tt.spec.Statistic), Params: tt.spec.Params()}}
		if got := report.NameOf(k.Spec().Statistic, k.Spec().Signal); got != tt.want {
			t.Errorf("%s of %s is called %q, want %q", tt.spec.Statistic, tt.spec.Signal, got, tt.want)
		}
	}
	for _, s := range stat.Statistics() {
		for _, signal := range []stat.Signal{stat.RR, stat.HR} {
			spec := stat.Spec{Statistic: s, Signal: signal, Cells: 1}
			if s != stat.Profile {
				spec.Cells = 0
			}
			if got := report.NameOf(s, signal); spec.Validate() == nil && got == string(s) {
				t.Errorf("%s of %s has no name that people read", s, signal)
			}
		}
	}
	e := entry{Shown: &outcome.Stored{Page: &report.Page{Figures: []report.Figure{{Name: "SDNN", Value: "16", Unit: "ms", Note: "without 26 % of the beats"}}}}}
	if got, want := e.Answer()+" "+e.Caution(), "SDNN* 16 ms * Without 26 % of the beats."; got != want {
		t.Errorf("the list says %q, want %q", got, want)
	}
}

// TestListSaysTheFinding checks that an abnormal or unassessable finding replaces the first figure.
func TestListSaysTheFinding(t *testing.T) {
	for finding, want := range map[*report.Finding]string{
		nil:                              "SDNN 16 ms",
		{Title: "Nothing."}:              "SDNN 16 ms",
		{Title: "A pause.", Look: true}:  "A pause.",
		{Title: "Half.", Unjudged: true}: "Half.",
	} {
		e := entry{Shown: &outcome.Stored{Page: &report.Page{Badge: report.Badge{Icon: report.IconOK}, Finding: finding, Figures: []report.Figure{{Name: "SDNN", Value: "16", Unit: "ms"}}}}}
		if got := e.Answer(); got != want || e.Look() != (want == "A pause.") {
			t.Errorf("%+v: the list says %q, look %t, want %q", finding, got, e.Look(), want)
		}
	}
}
