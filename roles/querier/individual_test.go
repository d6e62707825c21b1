package querier

import (
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestHistoryMarksIndividualLevelQueries checks that the mark is stored with the query, since the
// list is shown without the network.
func TestHistoryMarksIndividualLevelQueries(t *testing.T) {
	level.SkipIfQuick(t)
	for _, individual := range []bool{false, true} {
		w, q := newFakeCluster(t)
		if individual {
			w.Change(queriertest.AllowNaming)
		}
		w.OnQuery = tooFew(w)
		_, err := q.Run(t.Context(), lastHour(q))
		checkError(t, err, cli.Refused, "only 2 patients")
		must.Equal(t, theQuery(t, q).Individual, individual)
	}
}

func TestIndividualLevelResultsAreMarked(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*Result)
		marked bool
	}{
		{"cohort", func(*Result) {}, false},
		{"individual-level cohort", func(a *Result) { a.Query.Individual = true }, true},
		{"by name", func(a *Result) { a.Query.Record.Cohort, a.Ask.Patients = "", []string{"p-0001"} }, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q, a := answeredTo(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
			tt.change(a)
			must.Equal(t, q.ReportInput(a).Output.Marking, cli.Mark(tt.marked))
		})
	}
}
