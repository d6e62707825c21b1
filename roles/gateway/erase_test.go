package gateway

import (
	"errors"
	"testing"

	"statnet/store"
	"statnet/test/must"
)

// expectErasure tries to erase p-0002, and wants it to be done or to wait for pending.
func (w *gatewayUnderTest) expectErasure(t *testing.T, pending string) {
	t.Helper()
	got, err := w.erasePatient(t.Context(), "p-0002")
	_, left, _ := w.Store.LastBeat("p-0002")
	if want := (Erasure{Pending: pending, Found: pending == ""}); got.Pending != want.Pending || got.Found != want.Found || err != nil || left != (pending != "") {
		t.Fatalf("got %+v, %v, beats left: %t; want %+v", got, err, left, want)
	}
}

func (w *gatewayUnderTest) takeBatch(t *testing.T) {
	t.Helper()
	must.OK(t, w.committer.syncDecisions(t.Context()))
}

// TestAnErasureWaitsForWhatNeedsHerRecords covers the policy, an undecided SAMPLE and a query
// that was registered before the discharge.
func TestAnErasureWaitsForWhatNeedsHerRecords(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 2)
		if _, err := w.erasePatient(t.Context(), "p-0002"); !errors.Is(err, errStillHeld) {
			t.Fatalf("while the policy has her: %v, want %v", err, errStillHeld)
		}
		w.ask(firstEpoch)
		w.place("")
		w.expectErasure(t, PendingSample)
		w.takeBatch(t)
		w.expectErasure(t, pendingQuery)
		if a, wrong := w.judged(t); wrong != nil || a.Patients() != 2 {
			t.Fatalf("the open query has an answer of %d patients, judged %v", a.Patients(), wrong)
		}
		w.expectErasure(t, "")
		w.accept(t, 1)
		w.expectOmissions(t, firstEpoch, "p-0002 erased 0-3")
	})
}

// TestAProofUnderWayIsNotStoredAfterAnErasure covers an epoch whose patients were chosen before
// the erasure. The other patient's commitment is made again.
func TestAProofUnderWayIsNotStoredAfterAnErasure(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 1)
		w.takeBatch(t)
		k, stays, err := w.committer.nextEpoch()
		if err != nil || len(stays) != 2 {
			t.Fatal(stays, err)
		}
		made := map[string]store.Commitment{}
		for _, m := range stays {
			made[m.id], _, err = w.committer.commitEpoch(t.Context(), m, k)
			must.OK(t, err)
		}
		w.place("")
		w.expectErasure(t, "")
		must.OK(t, w.committer.saveCommitments(k, made))
		if _, there, err := w.Store.Commitment("p-0002", k); there || err != nil {
			t.Fatalf("the patient's commitment is stored after the erasure: %t, %v", there, err)
		}
		if again := w.commit(t); again != k {
			t.Errorf("the other patient's next commitment is of epoch %d, want %d", again, k)
		}
		w.commitAll(t)
		must.Equal(t, w.epochsOf("p-0002"), "0")
	})
}

// TestAnErasedPatientIsReadmitted erases a patient at her former gateway while another one holds her, and
// brings her back. Her source delivers the erased time again, which must stay erased.
func TestAnErasedPatientIsReadmitted(t *testing.T) {
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.place("gw-2")
		w.expectErasure(t, "")
		w.expectOmissions(t, firstEpoch, "p-0002 erased 0-3")
		w.passTo(t, 6)
		w.place("gw-1")
		w.record(t, firstEpoch, 8, "p-0002")
		w.passTo(t, 8)
		w.atRest(t)
		w.expectOmissions(t, firstEpoch, "p-0002 erased 0-4")
		w.expectBeats(t, firstEpoch, w.beats(t, "p-0001", 0, 3)+w.beats(t, "p-0002", 7, 8))
		must.Equal(t, w.beats(t, "p-0002", 0, 4), 0)
		must.Equal(t, w.logs.Count("chain reset"), 0)
	})
}

// TestAnErasureDoesNotWaitForOtherSegments covers an open query about the patient's time at another
// gateway.
func TestAnErasureDoesNotWaitForOtherSegments(t *testing.T) {
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.place("gw-2")
		w.passTo(t, 6)
		w.ask(firstEpoch + 4)
		w.expectErasure(t, "")
	})
}
