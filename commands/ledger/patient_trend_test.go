package ledger

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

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
