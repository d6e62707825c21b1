package querier

import (
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestHistoryMarksIndividualLevelQueries checks that the mark is stored with the query, since the
// list is shown without the network.
func TestHistoryMarksIndividualLevelQueries(t *testing.T) {
	for _, individual := range []bool{false, true} {
		w, q := newWard(t)
		if individual {
			w.Change(queriertest.AllowNaming)
		}
		w.OnQuery = tooFew(w)
		_, err := q.Run(t.Context(), lastHour(q))
		queriertest.CheckError(t, err, cli.Refused, "only 2 patients")
		must.Equal(t, theQuery(t, q).Individual, individual)
	}
}

// TestStoredPageOfANamedPatientIsMarked although an older build stored it without the mark.
func TestStoredPageOfANamedPatientIsMarked(t *testing.T) {
	q := &Querier{Dir: t.TempDir()}
	k := StoredQuery{Record: &record.Query{Pseudonyms: make([]record.Pseudonym, 1)}}
	must.OK(t, q.storeFile(k.ID, resultName, []byte(`{"page":{"Title":"Heart rhythm"}}`)))
	if s, err := q.LoadOutcome(k); err != nil || !strings.EqualFold(s.Page.Handling, cli.IndividualLevel) {
		t.Errorf("page = %+v, %v; want it marked", s.Page, err)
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
