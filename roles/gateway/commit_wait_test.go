package gateway

import (
	"bytes"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/test/must"
)

// TestCatchingUpWaitsForVerdicts covers a backlog larger than the number of pending SAMPLEs that
// verifiers hold. The gateway posts the rest as those are decided, and withdraws none.
func TestCatchingUpWaitsForVerdicts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := provenLedger(t, 1)
		const more = 5
		w := newCommitWorldOf(t, l, nil, func(w *gatewayUnderTest) {
			w.fill(t, firstEpoch+3-mostWaiting-more, mostWaiting+more, l.Cluster.Gateways[0].Patients...)
		})
		defer w.live(t)()
		pass(time.Minute)
		w.expectSamples(t, mostWaiting, "while none is judged")
		w.vote(t, record.CodeValid)
		pass(time.Minute)
		w.expectSamples(t, mostWaiting+more, "after the verdicts")
	})
}

// TestASampleIsTakenBackWhileItsProofsTravel has the verifiers reject the previous SAMPLE during
// the upload. The epoch is proven again, at once or later, and the new result is signed.
func TestASampleIsTakenBackWhileItsProofsTravel(t *testing.T) {
	for _, tt := range []struct {
		name   string
		proofs time.Duration // for each proof, from then on
	}{{"proven anew at once", 0}, {"proven anew later", time.Minute}} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newCommitWorld(t)
				var hold, slow atomic.Bool
				release := make(chan struct{})
				delay := func(zk.EpochStatement) {
					if slow.Load() {
						time.Sleep(tt.proofs) // the bubble's clock
					}
				}
				w.tweak = func(g *Gateway) { g.Prover = delayedProver{g.Prover, delay} }
				for _, v := range w.verifiers {
					v.Take = func(leaf []byte) (uint64, error) {
						hold.Store(true) // the first SAMPLE is posted
						return w.ledger.apply(leaf)
					}
					v.Say = func(call string) error {
						if call == "PutBlob" && hold.Load() {
							<-release
						}
						return nil
					}
				}
				defer w.live(t)() // reports Run's error
				pass(time.Second)
				w.expectSamples(t, 1, "while proofs travel")
				slow.Store(true)
				w.vote(t, record.CodeInvalid)
				pass(time.Second)
				close(release)
				pass(10 * time.Minute)
				w.vote(t, record.CodeValid)
				pass(time.Minute)
				w.expectStatus(t, firstEpoch, "rejected", "accepted", "accepted")
				for _, s := range w.samples()[1:] {
					for i, m := range w.stays() { // sorted, as the record is
						if c, ok, err := w.Store.Commitment(m.id, int64(s.Epoch)); err != nil || !ok || !bytes.Equal(c.Value, s.Patients[i].Commitment) {
							t.Errorf("SAMPLE of epoch +%d names another commitment than the store (%t, %v)", s.Epoch-firstEpoch, ok, err)
						}
					}
				}
			})
		})
	}
}

// TestProofsAreSentAgain restarts all verifiers, which hold pending proofs only in memory.
func TestProofsAreSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCommitWorld(t)
		defer w.live(t)()
		pass(5 * time.Second)
		proofs := func() (n int) {
			for _, v := range w.verifiers {
				v.View(func(*fsm.State) { n += len(v.Blobs) })
			}
			return n
		}
		if proofs() == 0 {
			t.Fatal("no proof was sent")
		}
		for _, v := range w.verifiers {
			v.View(func(*fsm.State) { clear(v.Blobs) })
		}
		w.ledger.change(func() { w.ledger.waiting = nil })
		pass(reoffer / 2)
		if n := proofs(); n != 0 {
			t.Errorf("%d proofs were sent twice, although a BATCH may come any moment", n)
		}
		pass(2 * reoffer)
		if n, want := proofs(), 3*2*w.ledger.l.Cluster.Ledger.Quorum; n != want || len(w.ledger.waiting) != 3 {
			t.Errorf("the verifiers have %d proofs of %d SAMPLEs, want those of three with two patients on a quorum: %d", n, len(w.ledger.waiting), want)
		}
		w.vote(t, record.CodeValid)
		pass(20 * time.Second)
		w.expectStatus(t, firstEpoch, "accepted")
	})
}

// TestEpochsBeforeOneInProgress withdraws two epochs just before the third is proven. They must
// be committed first, or they would be skipped for good.
func TestEpochsBeforeOneInProgress(t *testing.T) {
	w := newCommitWorld(t)
	w.open(t)
	c := w.committer
	for _, k := range []int64{firstEpoch, firstEpoch + 1} {
		must.OK(t, c.proveEpoch(t.Context(), k, w.stays()))
	}
	third, whose, err := c.nextEpoch()
	if err != nil || third != firstEpoch+2 {
		t.Fatalf("next is epoch %d, %v; want the third", third-firstEpoch, err)
	}
	must.OK(t, c.withdrawFrom(firstEpoch))
	must.OK(t, c.proveEpoch(t.Context(), third, whose))
	if k, ids, err := c.nextEpoch(); err != nil || k != firstEpoch || len(ids) != 2 {
		t.Errorf("next is epoch %d of %d patients, %v; want the first, of both", k-firstEpoch, len(ids), err)
	}
}
