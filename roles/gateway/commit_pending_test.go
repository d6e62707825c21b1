package gateway

import (
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// TestQuestionsWhileCatchingUp: each one comes right behind a BATCH, before the
// gateway has looked for it. The answers rest on the same commitments as the verdicts.
func TestQuestionsWhileCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const questions = 12
		w := newCommitWorld(t)
		w.path = filepath.Join(t.TempDir(), "longer.db")
		w.fill(t, firstEpoch-questions, questions, "p-0001", "p-0002")
		w.atRest(t)
		for i := range questions {
			k := w.commit(t)
			w.vote(t, record.CodeValid)
			w.ask(firstEpoch - questions)
			a, wrong := w.judged(t)
			if wrong != nil || a.Outcome != record.Answered || a.Patients() != 2 {
				t.Errorf("question %d, behind epoch %d: outcome %d of %d patients, judged %v", i, k-firstEpoch, a.Outcome, a.Patients(), wrong)
			}
			if err := w.committer.syncDecisions(t.Context()); err != nil { // as it would have later
				t.Fatal(err)
			}
		}
	})
}

// TestVerifiersThatAreBehind: a quorum has signed the BATCH, and two of them still look for
// its list. One more has not read so far, and knows of no BATCH.
func TestVerifiersThatAreBehind(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 1)
		behind := &fsm.Refusal{Code: fsm.WrongPhase, Text: "this verifier is behind"}
		for i, err := range []error{behind, behind, nil} {
			var asked atomic.Bool
			w.verifiers[i].Take = func(leaf []byte) (uint64, error) {
				if asked.Swap(true) { // it has caught up
					return w.ledger.apply(leaf)
				}
				return 0, err
			}
		}
		w.expectAnswer(t, 2, 0, 0)
	})
}

// TestASampleAcceptedUnheard: verifiers passed it on to each other, and its gateway, which
// was restarted, has not even heard that one of them has it.
func TestASampleAcceptedUnheard(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 1)
		k := w.prove(t)
		leaf, err := w.committer.seal(t.Context(), w.row(t, k))
		if err == nil {
			_, err = w.verifiers[0].Submit(t.Context(), leaf)
		}
		if err != nil {
			t.Fatal(err)
		}
		w.atRest(t)
		w.vote(t, record.CodeValid)
		w.expectAnswer(t, 2, 0, 0)
	})
}

// TestALostDiskAndASilentPatch: what is committed of her cannot be opened, and nothing has
// come since. The answer about the other patient says that she is missing.
func TestALostDiskAndASilentPatch(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 1)
		w.path = filepath.Join(t.TempDir(), "new.db")
		w.atRest(t)
		if err := w.committer.refresh(t.Context(), anyAge); err != nil {
			t.Fatal(err)
		}
		w.beatIn(t, firstEpoch+4, "p-0001")
		w.accept(t, 1)
		w.expectAnswer(t, 1, 1, 1)
	})
}

// TestAPatientWhoWasElsewhere: a POLICY gave her to another gateway and another one back.
// What this one had committed before is not her newest part, and in no answer.
func TestAPatientWhoWasElsewhere(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		l := w.ledger.l
		w.accept(t, 1)
		her, all := record.PseudonymOf(l.Cluster.Name, "p-0002"), strings.Join(l.Cluster.Cohorts[0].Patients, ", ")
		w.ledger.change(func() {
			l.Must("operator/op-1", l.Policy(policyOf("p-0001", "p-0002, p-0003, p-0004", all)))
			s := l.SampleOf("gateway/gw-2", firstEpoch+1, her)
			s.Anew = []record.Pseudonym{her}
			l.Accept("gateway/gw-2", s)
			l.Must("operator/op-1", l.Policy(policyOf("p-0001, p-0002", "p-0003, p-0004", all)))
		})
		w.expectAnswer(t, 1, 0, 0) // without saying that she is left out
	})
}

// TestOthersGoOnWhenAPatientIsErased: the other one's chain is continued, and answers reach back
// to before.
func TestOthersGoOnWhenAPatientIsErased(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		l := w.ledger.l
		w.accept(t, 2)
		if err := w.committer.syncDecisions(t.Context()); err != nil {
			t.Fatal(err)
		}
		rest := strings.ReplaceAll(strings.Join(l.Cluster.Cohorts[0].Patients, ", "), "p-0002, ", "")
		w.ledger.change(func() { l.Must("operator/op-1", l.Policy(policyOf("p-0001", "p-0003, p-0004", rest))) })
		if _, err := w.Store.Erase(t.Context(), "p-0002"); err != nil {
			t.Fatal(err)
		}
		w.atRest(t)
		k := w.commit(t)
		w.vote(t, record.CodeValid)
		if c, ok, err := w.Store.Commitment("p-0001", k); !ok || err != nil || c.Previous != k-1 {
			t.Errorf("commitment of epoch %d follows epoch %d, %t, %v; want the one before the other patient was erased", k, c.Previous, ok, err)
		}
		w.expectAnswer(t, 1, 0, 0) // the one who is left, from the beginning
	})
}
