package ledger

import (
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const day = 24 * 3600 * 1000 // ms

// asked returns a ledger with queries about three patients, one of whom is discharged.
func asked(l *fsmtest.Ledger) {
	l.Keygen()
	ask := func(edit func(*record.Query)) *record.Query {
		q := l.QueryRecord()
		q.PolicyLeaf = l.State.Policy().Leaf
		q.CohortHash = record.CohortDigest(l.State.PatientsOf(q))
		edit(q)
		return q
	}
	in := func(*record.Query) {}
	unanswered := l.Ask(ask(in))
	l.Must("verifier/v1", l.EndOf(record.EndBody{QueryID: unanswered, Outcome: record.OutcomeNoAnswers}))
	l.Cut(92 * day) // the state has forgotten it
	l.Run(ask(in))
	l.Run(ask(func(q *record.Query) {
		q.Cohort, q.Pseudonyms = "", []record.Pseudonym{record.PseudonymOf(l.Cluster.Name, "p-0001")}
		q.CohortHash = record.CohortDigest(q.Pseudonyms)
	}))
	l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0002, p-0003]}
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 2, purpose: clinical}
`))
	l.Cut(day)
	l.Run(ask(in)) // without the discharged patient
	l.Ask(ask(func(q *record.Query) { q.From, q.To = q.From-day/1000, q.To-day/1000 }))
}

// TestWhoHasAskedAboutAPatient checks that cohort membership at the time of the query counts.
func TestWhoHasAskedAboutAPatient(t *testing.T) {
	level.SkipIfQuick(t)
	_, w := ward(t, asked)
	gone := []string{"2026-11-18 11:10 by cohort ward-a no answer", "2027-02-18 11:10 by cohort ward-a yes", "2027-02-18 11:10 by name yes", "2027-02-19 11:10 by cohort ward-a still open"}
	for _, tt := range []struct {
		args string
		want []string
	}{
		{"p-0001", gone},
		{"p-0001 --count 2", gone[:2]},
		{"p-0001 --from 13", gone[2:]},
		{"p-0003", []string{gone[0], gone[1], "2027-02-19 11:10 by cohort ward-a yes", gone[3]}},
	} {
		var got []string
		for _, q := range printed[[]Query](t, w, strings.Fields("log --patient "+tt.args)...) {
			about := "name"
			if q.Cohort != "" {
				about = "cohort " + q.Cohort
			}
			got = append(got, q.Asked.Format("2006-01-02 15:04")+" by "+about+" "+q.Within)
			if q.Signer != "querier/dr-a" || !strings.HasPrefix(q.Summary, "mean of rr, ") {
				t.Errorf("%s: %+v, want who asked what", tt.args, q)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s:\n%q, want\n%q", tt.args, got, tt.want)
		}
	}
	if out, err := run(t, w, "log", "--patient", "p-0001", "--from", "13", "--count", "1", "--output", "csv"); err != nil || !strings.HasPrefix(out, "index,query,asked,by,for,about,in the answer,handling\n18,") || !strings.Contains(out, ",2027-02-18 11:10,querier/dr-a,") || !strings.HasSuffix(out, ",by name,yes,"+cli.IndividualLevel+"\n") {
		t.Errorf("as a table: %q, %v", out, err)
	}
	for _, id := range []string{"p-9999", "P-0001", "\"\""} {
		out, err := run(t, w, "log", "--patient", id)
		if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "no policy of this cluster has ever named this patient") || out != "" {
			t.Errorf("--patient %s, whom nobody knows: %q, %v, want exit code 2", id, out, err)
		}
	}
}

// TestWithinAnAnswer covers queries whose result lacks the patient, and queries without a result.
func TestWithinAnAnswer(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	partial := l.Ask(l.QueryRecord())
	l.Must("verifier/v1", l.TallyRecord(partial, "gateway/gw-1", "gateway/gw-2"))
	l.Cut(20)
	l.Finish(partial)
	none := l.Ask(l.QueryRecord())
	l.Finish(none)
	for _, tt := range []struct {
		id            record.Hash
		patient, want string
	}{
		{partial, "p-0001", "yes"},
		{partial, "p-0006", "no"},
		{none, "p-0001", "no answer: no_answers"},
		{l.Ask(l.QueryRecord()), "p-0001", "still open"},
	} {
		if got := describeInclusion(l.Query(tt.id), record.PseudonymOf(l.Cluster.Name, tt.patient)); got != tt.want {
			t.Errorf("%s is in the answer: %q, want %q", tt.patient, got, tt.want)
		}
	}
}

// TestLogMarksIndividualLevelQueries checks that the same cohort query is marked once the querier
// may name every patient.
func TestLogMarksIndividualLevelQueries(t *testing.T) {
	level.SkipIfQuick(t)
	_, w := ward(t, func(l *fsmtest.Ledger) {
		l.Keygen()
		for _, named := range []string{"p-0001", "p-0001, p-0002, p-0003"} {
			l.Must("operator/op-1", l.Policy(`version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003]}
policy:
  - {querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [`+named+`], min_cohort: 2, purpose: clinical}
`))
			l.Cut(20)
			q := l.QueryRecord()
			q.PolicyLeaf, q.CohortHash = l.State.Policy().Leaf, record.CohortDigest(l.State.PatientsOf(q))
			l.Run(q)
		}
	})
	var got []bool
	var last string
	for _, x := range printed[[]Line](t, w, "log") {
		if x.Type == "QUERY" || x.IndividualLevel {
			got, last = append(got, x.IndividualLevel), strconv.FormatUint(x.Index, 10)
		}
	}
	if want := []bool{false, true}; !slices.Equal(got, want) {
		t.Errorf("queries marked: %v, want %v", got, want)
	}
	for _, args := range [][]string{{"log"}, {"log", "--output", "csv"}, {"log", "--patient", "p-0002"}, {"show", last}} {
		if out, err := run(t, w, args...); err != nil || strings.Count(out, cli.IndividualLevel) != 1 {
			t.Errorf("%v: %v, want the marking once in\n%s", args, err, out)
		}
	}
}

// TestAPatientHearsOfHerTrend checks that, after a patient's trend was released to a doctor, the
// log never says that the patient was not in the result or that there was none.
func TestAPatientHearsOfHerTrend(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Statistics: "course"})
	asked := l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001")
	id := l.Ask(asked)
	l.Settle(id, l.Replies(id))
	if got := l.Query(id).Outcome; got != record.OutcomeComplete {
		t.Fatalf("the trend ends as %s", got)
	}
	for _, days := range []uint64{0, 92} {
		l.Cut(days*day + 20)
		q, is := describeQuery(l.State, id, asked, asked.Pseudonyms[0])
		if !is || strings.HasPrefix(q.Within, "no") {
			t.Errorf("after %d days she is in the answer: %q, want yes", days, q.Within)
		}
	}
}

// TestTrendsInAPatientsLog checks that the log reads a trend's END and list, before and after the
// state has pruned the query, and says "no" only if they show that.
func TestTrendsInAPatientsLog(t *testing.T) {
	level.SkipIfQuick(t)
	for _, days := range []uint64{0, 92} {
		var lists [][]byte
		v, w := ward(t, func(l *fsmtest.Ledger) {
			l.Keygen()
			l.Must("operator/op-1", l.Policy(`version: 1
cohorts: [{id: ward-a, patients: [p-0002, p-0003]}]
policy: [{querier: dr-a, statistics: [course], signals: [rr], patients: [p-0001, p-0002], min_cohort: 1, purpose: clinical}]
`))
			ask := func(patients ...string) record.Hash {
				l.Cut(300_000)
				q := l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), patients...)
				q.PolicyLeaf = l.State.Policy().Leaf
				return l.Ask(q)
			}
			answer := func(id record.Hash, only string) {
				a := l.AnswerRecord(id, "gateway/gw-1")
				a.Parts = slices.DeleteFunc(a.Parts, func(p record.Part) bool {
					return only != "" && p.Patients[0] != record.PseudonymOf(l.Cluster.Name, only)
				})
				lists = append(lists, l.RepliesOf(id, map[string]*record.Answer{"gateway/gw-1": a}))
				l.Settle(id, lists[len(lists)-1])
			}
			answer(ask("p-0001"), "")
			answer(ask("p-0001", "p-0002"), "")
			answer(ask("p-0001", "p-0002"), "p-0002") // nothing was recorded of p-0001
			l.Must("verifier/v1", l.EndOf(record.EndBody{QueryID: ask("p-0001"), Outcome: record.OutcomeNoAnswers}))
			l.Must("verifier/v1", l.EndOf(record.EndBody{QueryID: ask("p-0001"), Outcome: record.OutcomeNoVerdicts}))
			l.Cut(days*day + 20)
		})
		for _, want := range [][]string{
			{"yes", "yes, if recorded", "yes, if recorded", "no answer: no_answers", "perhaps: no_verdict_quorum"}, // the lists are deleted
			{"yes", "yes", "no", "no answer: no_answers", "perhaps: no_verdict_quorum"},
		} {
			var got []string
			for _, q := range printed[[]Query](t, w, "log", "--patient", "p-0001") {
				got = append(got, q.Within)
			}
			if !slices.Equal(got, want) {
				t.Errorf("after %d days: got %q, want %q", days, got, want)
			}
			for _, list := range lists {
				digest := sha256.Sum256(list)
				must.OK(t, v.PutBlob(t.Context(), digest[:], list))
			}
		}
	}
}
