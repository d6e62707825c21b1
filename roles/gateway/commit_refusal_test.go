package gateway

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

var errRefused = &fsm.Refusal{Code: fsm.Stale, Text: "refused by the test"}

// TestOnlyTheLedgerWithdrawsASample has every verifier refuse the signed SAMPLE of epoch 2, which follows
// that of epoch 0.
func TestOnlyTheLedgerWithdrawsASample(t *testing.T) {
	const k = firstEpoch + 2
	refuse := func(epoch uint64) func(*testing.T, *gatewayUnderTest) {
		return func(_ *testing.T, w *gatewayUnderTest) {
			w.ledger.l.Refuse(record.Refused{Gateway: "gateway/gw-1", Epoch: epoch, Code: record.CodeInvalid})
		}
	}
	for name, tt := range map[string]struct {
		ledger func(*testing.T, *gatewayUnderTest)
		want   string
	}{
		"nothing":                         {func(*testing.T, *gatewayUnderTest) {}, "sealed"},
		"the refusal of an earlier epoch": {refuse(k - 1), "sealed"},
		"its refusal":                     {refuse(k), "rejected"},
		"another successor of epoch 0":    {func(_ *testing.T, w *gatewayUnderTest) { w.foreign(w.stays()[0], k-1) }, "rejected"},
		"its acceptance and a later refusal": {func(t *testing.T, w *gatewayUnderTest) {
			w.ledger.l.Accept("gateway/gw-1", recordOf(w.row(t, k).Sample))
			refuse(k+1)(t, w)
		}, "sealed"},
	} {
		t.Run(name, func(t *testing.T) {
			resting(t, func(t *testing.T, w *gatewayUnderTest) {
				w.accept(t, 1)
				must.OK(t, w.committer.proveEpoch(t.Context(), k, w.stays()))
				_, err := w.committer.seal(t.Context(), w.row(t, k))
				must.OK(t, err)
				w.take(func([]byte) (uint64, error) { return 0, errRefused })
				tt.ledger(t, w)
				done, err := w.committer.post(t.Context(), w.row(t, k))
				must.OK(t, err)
				must.Equal(t, done, tt.want == "rejected")
				w.expectStatus(t, k, tt.want)
			})
		})
	}
}

// TestASampleOfAFormerKeyIsWithdrawn covers a signature that the gateway's key on the ledger does not verify.
func TestASampleOfAFormerKeyIsWithdrawn(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.Signer = formerKey{fsmtest.Signer("gateway/gw-1")}
		k := w.commit(t)
		w.expectStatus(t, k, "rejected")
	})
}

// formerKey signs in a gateway's name with another key.
type formerKey struct{ fsmtest.KeySigner }

func (formerKey) Sign(msg []byte) ([]byte, error) { return fsmtest.Signer("gateway/former").Sign(msg) }

// TestARefusedSampleIsOfferedAgainSlowly checks that the gateway neither spins nor signs anything else
// during ten minutes of refusals, and loses no epoch.
func TestARefusedSampleIsOfferedAgainSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCommitWorld(t)
		var refusing atomic.Bool
		refusing.Store(true)
		w.take(func(leaf []byte) (uint64, error) {
			if refusing.Load() {
				return 0, errRefused
			}
			return w.ledger.apply(leaf)
		})
		defer w.live(t)()
		pass(time.Minute)
		w.ledger.change(func() { w.ledger.l.Accept("gateway/gw-2", w.ledger.l.SampleRecord("gateway/gw-2", firstEpoch)) })
		pass(9 * time.Minute)
		offers, records := w.submitted(), map[string]bool{}
		for _, leaf := range offers {
			records[string(leaf)] = true
		}
		if most := 12 * len(w.verifiers); len(records) != 1 || len(offers) > most {
			t.Errorf("%d records in %d offers, want 1 in at most %d", len(records), len(offers), most)
		}
		refusing.Store(false)
		pass(postTime)
		w.vote(t, record.CodeValid)
		pass(time.Second)
		w.expectStatus(t, firstEpoch, "accepted", "accepted", "accepted")
	})
}
