package gateway

import (
	"errors"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/store"
	"statnet/test/must"
)

// placeSecond logs a policy in which gw-1 has p-0001 and, if held, p-0002.
func (w *world) placeSecond(held bool) {
	l := w.ledger.l
	own, cohort := "p-0001, p-0002", strings.Join(l.Cluster.Cohorts[0].Patients, ", ")
	if !held {
		own, cohort = "p-0001", strings.ReplaceAll(cohort, "p-0002, ", "")
	}
	w.ledger.change(func() { l.Must("operator/op-1", l.Policy(policyOf(own, "p-0003, p-0004", cohort))) })
}

// expectErasure tries to erase p-0002, and wants it to be done or to wait for pending.
func (w *world) expectErasure(t *testing.T, pending string) {
	t.Helper()
	got, err := w.erasePatient(t.Context(), "p-0002")
	_, left, _ := w.Store.LastBeat("p-0002")
	if want := (Erasure{Pending: pending, Found: pending == ""}); got != want || err != nil || left != (pending != "") {
		t.Fatalf("got %+v, %v, beats left: %t; want %+v", got, err, left, want)
	}
}

func (w *world) takeBatch(t *testing.T) {
	t.Helper()
	must.OK(t, w.committer.syncDecisions(t.Context()))
}

// TestAnErasureWaitsForWhatNeedsHerRecords covers the policy, an undecided SAMPLE and a query
// that was registered before the discharge.
func TestAnErasureWaitsForWhatNeedsHerRecords(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 2)
		if _, err := w.erasePatient(t.Context(), "p-0002"); !errors.Is(err, errStillHeld) {
			t.Fatalf("while the policy has her: %v, want %v", err, errStillHeld)
		}
		w.ask(firstEpoch)
		w.placeSecond(false)
		w.expectErasure(t, PendingSample)
		w.takeBatch(t)
		w.expectErasure(t, pendingQuery)
		if a, wrong := w.judged(t); wrong != nil || a.Patients() != 2 {
			t.Fatalf("the open query has an answer of %d patients, judged %v", a.Patients(), wrong)
		}
		w.expectErasure(t, "")
		w.accept(t, 1)
		w.expectAnswer(t, 1, 0, 0)
	})
}

// TestAProofUnderWayIsNotStoredAfterAnErasure covers an epoch whose patients were chosen before
// the discharge. The other patient's commitment is made again.
func TestAProofUnderWayIsNotStoredAfterAnErasure(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 1)
		w.takeBatch(t)
		k, members, err := w.committer.nextEpoch()
		if err != nil || len(members) != 2 {
			t.Fatal(members, err)
		}
		made := map[string]store.Commitment{}
		for _, m := range members {
			made[m.id], _, err = w.committer.commitEpoch(t.Context(), m, k)
			must.OK(t, err)
		}
		w.placeSecond(false)
		expectDiscarded := func(when string) {
			t.Helper()
			must.OK(t, w.committer.saveCommitments(k, made))
			if _, there, err := w.Store.Commitment("p-0002", k); there || err != nil {
				t.Fatalf("the patient's commitment is stored %s: %t, %v", when, there, err)
			}
		}
		_, err = w.pendingWork(members[1])
		must.OK(t, err)
		expectDiscarded("between the erasure's checks and the deletion")
		w.expectErasure(t, "")
		expectDiscarded("after the erasure")
		if again := w.commit(t); again != k {
			t.Errorf("the other patient's next commitment is of epoch %d, want %d", again, k)
		}
	})
}

// TestAnErasedPatientIsReadmitted checks that answers declare the patient omitted until the new
// chain begins. The verifiers require that, because they still have the old commitments.
func TestAnErasedPatientIsReadmitted(t *testing.T) {
	resting(t, func(t *testing.T, w *world) {
		w.accept(t, 3)
		w.takeBatch(t)
		w.placeSecond(false)
		w.expectErasure(t, "")
		w.placeSecond(true)
		w.expectAnswer(t, 1, 1, 0)
		w.ask(firstEpoch, func(q *record.Query) { q.To = (firstEpoch + 1) * record.WindowGrain })
		if a, wrong := w.judged(t); wrong != nil || a.Omitted != 1 {
			t.Errorf("a window before her last commitment: %d omitted, judged %v", a.Omitted, wrong)
		}
		w.beatIn(t, firstEpoch+3, "p-0001", "p-0002")
		w.accept(t, 1)
		w.expectAnswer(t, 2, 0, 1)
	})
}
