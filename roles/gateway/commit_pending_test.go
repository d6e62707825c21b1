package gateway

import (
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/must"
)

// TestQueriesWhileCatchingUp sends each query right after a BATCH, before the gateway has
// fetched its decisions. The answers must use the same commitments as the verifiers.
func TestQueriesWhileCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const queries = 12
		w := newCommitWorld(t)
		w.path = filepath.Join(t.TempDir(), "longer.db")
		w.fill(t, firstEpoch-queries, queries, "p-0001", "p-0002")
		w.atRest(t)
		for i := range queries {
			k := w.commit(t)
			w.vote(t, record.CodeValid)
			w.ask(firstEpoch - queries)
			a, wrong := w.judged(t)
			if wrong != nil || a.Outcome != record.Answered || a.Patients() != 2 {
				t.Errorf("query %d, behind epoch %d: outcome %d of %d patients, judged %v", i, k-firstEpoch, a.Outcome, a.Patients(), wrong)
			}
			must.OK(t, w.committer.syncDecisions(t.Context())) // as it would have later
		}
	})
}

// TestVerifiersThatAreBehind covers a BATCH that a quorum has signed, while two of the signers
// still fetch its list and another verifier has not seen it.
func TestVerifiersThatAreBehind(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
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

// TestASampleAcceptedUnheard covers a SAMPLE that verifiers forwarded to each other and
// accepted, although its restarted gateway never received an acknowledgement.
func TestASampleAcceptedUnheard(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 1)
		k := w.prove(t)
		leaf, err := w.committer.seal(t.Context(), w.row(t, k))
		if err == nil {
			_, err = w.verifiers[0].Submit(t.Context(), leaf)
		}
		must.OK(t, err)
		w.atRest(t)
		w.vote(t, record.CodeValid)
		w.expectAnswer(t, 2, 0, 0)
	})
}

// TestALostDiskAndASilentPatch covers a patient whose commitments cannot be opened and who has
// no new data. The answer about the other patient declares the omission.
func TestALostDiskAndASilentPatch(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 1)
		w.path = filepath.Join(t.TempDir(), "new.db")
		w.atRest(t)
		must.OK(t, w.committer.refresh(t.Context(), anyAge))
		w.beatIn(t, firstEpoch+4, "p-0001")
		w.accept(t, 1)
		w.expectAnswer(t, 1, 1, 1)
	})
}

// A restore asks the same question. If it got no epoch, it would withdraw every accepted SAMPLE.
func TestADiskThatIsLostBeforeTheUpgradeKnowsItsLastSample(t *testing.T) {
	restingUnder(t, fsm.Version-1, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 2)
		w.path = filepath.Join(t.TempDir(), "new.db")
		w.atRest(t)
		loss, _, err := w.Store.Loss()
		must.OK(t, err)
		must.Equal(t, loss.Until >= firstEpoch+2, true)
	})
}

// TestAPatientWhoWasElsewhere moves a patient to another gateway and back under protocol version 6. This
// gateway's earlier commitments are no longer the current chain, and are lost after the upgrade.
func TestAPatientWhoWasElsewhere(t *testing.T) {
	restingUnder(t, 6, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 3)
		her := w.memberOf("p-0002").pseudonym
		w.cutAt(endOf(firstEpoch + 3))
		w.place("gw-2")
		s := w.ledger.l.SampleOf("gateway/gw-2", firstEpoch+3, her)
		s.Anew = []record.Pseudonym{her}
		w.ledger.l.Accept("gateway/gw-2", s)
		w.place("gw-1")
		w.upgrade()
		w.expectOmissions(t, firstEpoch, "p-0002 lost 0-4")
	})
}

// TestOthersGoOnWhenAPatientIsErased checks that the other patient's chain continues, and that
// answers still cover the time before the erasure.
func TestOthersGoOnWhenAPatientIsErased(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.accept(t, 2)
		w.takeBatch(t)
		w.place("")
		w.expectErasure(t, "")
		w.atRest(t)
		k := w.commit(t)
		w.vote(t, record.CodeValid)
		if c, ok, err := w.Store.Commitment("p-0001", k); !ok || err != nil || c.Previous != k-1 {
			t.Errorf("commitment of epoch %d follows epoch %d, %t, %v; want the one before the other patient was erased", k, c.Previous, ok, err)
		}
		w.expectOmissions(t, firstEpoch, "p-0002 erased 0-3")
	})
}
