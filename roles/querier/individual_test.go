package querier

import (
	"encoding/json"
	"html"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
)

// nameAll gives dr-a the right to query every patient of ward-a by name.
func nameAll(l *fsmtest.Ledger) {
	l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: dr-a, statistics: [mean, series], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006], min_cohort: 3, max_repeats: 1, purpose: clinical}
`))
	l.Cut(20)
}

// TestEveryOutputMarksIndividualLevelData, and no output marks an ordinary cohort result.
func TestEveryOutputMarksIndividualLevelData(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*Answer)
		marked bool
	}{
		{"cohort", func(*Answer) {}, false},
		{"individual-level cohort", func(a *Answer) { a.Query.Individual = true }, true},
		{"by name", func(a *Answer) { a.Query.Record.Cohort, a.Ask.Patients = "", []string{"p-0001"} }, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q, a := answeredTo(t, stat.Question{Statistic: stat.Mean, Signal: stat.RR})
			tt.change(a)
			o := q.output(a)
			fhir := document(t, q, "x.json", "", o, a)
			keep(t, "marked", fhir)
			for name, got := range map[string]string{
				"table": printedAs(t, cli.Table, o), "csv": printedAs(t, cli.CSV, o), "json": printedAs(t, cli.JSON, o), "yaml": printedAs(t, cli.YAML, o),
				"page": html.UnescapeString(document(t, q, "x.html", "", o, a)), "sheet": document(t, q, "x.csv", "", o, a), "fhir": fhir,
			} {
				if strings.Contains(got, cli.IndividualLevel) != tt.marked {
					t.Errorf("%s: want it marked: %t, got %.2000s", name, tt.marked, got)
				}
			}
			var bundle struct {
				Entry []struct{ Resource struct{ Meta meta } }
			}
			if err := json.Unmarshal([]byte(fhir), &bundle); err != nil {
				t.Fatal(err)
			}
			for i, e := range bundle.Entry { // a FHIR server files each resource by itself
				if m := e.Resource.Meta; (len(m.Tag) == 1) != tt.marked || len(m.Security) != 0 {
					t.Errorf("resource %d has meta %+v, want it tagged: %t, and not labelled as test data", i, m, tt.marked)
				}
			}
		})
	}
}

// TestListMarksIndividualLevelQueries: the list needs no network, so the mark is stored with the query.
func TestListMarksIndividualLevelQueries(t *testing.T) {
	for _, individual := range []bool{false, true} {
		w, q := newWard(t)
		if individual {
			w.Change(nameAll)
		}
		w.onAsked = tooFew(w)
		_, err := q.Answer(t.Context(), lastHour(q))
		explained(t, err, cli.Refused, "only 2 patients")
		if got := q.line(theQuestion(t, q)).Marking; got != cli.Mark(individual) {
			t.Errorf("marking = %+v, want individual-level: %t", got, individual)
		}
	}
}

// TestStoredPageOfANamedPatientIsMarked although an older build stored it without the mark.
func TestStoredPageOfANamedPatientIsMarked(t *testing.T) {
	q := &Querier{Dir: t.TempDir()}
	k := Kept{Record: &record.Query{Pseudonyms: make([]record.Pseudonym, 1)}}
	if err := q.keep(k.ID, shownName, []byte(`{"page":{"Title":"Heart rhythm"}}`)); err != nil {
		t.Fatal(err)
	}
	if s, err := q.Shown(k); err != nil || !strings.EqualFold(s.Page.Handling, cli.IndividualLevel) {
		t.Errorf("page = %+v, %v; want it marked", s.Page, err)
	}
}
