package verifier

import (
	"crypto/sha256"
	"testing"
	"testing/synctest"

	"statnet/chain/blob"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// fillQuota makes a verifier refuse every further blob, as after many queries.
func (b *verifierUnderTest) fillQuota(t *testing.T) {
	t.Helper()
	b.blobs.CountExternal(func() int64 { return 1 << 40 })
	must.Is(t, b.Ledger.PutBlob(sha256.Sum256([]byte("x")), []byte("x")), blob.ErrFull)
}

// TestTheListOfABatchOutlivesItsProposal lets every verifier lose its memory between a BATCH and its
// indexing, as in a power cut. Their quotas are used up.
func TestTheListOfABatchOutlivesItsProposal(t *testing.T) {
	withFourPools(t, "forgotten", fsmtest.Options{}, func(t *testing.T, all fourPools) {
		v, l := all[0], all[0].l
		must.Equal(t, offerTo(all.sign(t, gw1, l.LastEpoch(), 0, l.Own(gw1)...), all[:]...), 0)
		for _, b := range all {
			b.round(t)
			b.fillQuota(t)
		}
		list, previous := v.currentList(v.wholeList)
		must.OK(t, v.proposeBatch(t.Context(), list, previous))
		synctest.Wait()

		restarted := newBenchOn(t, l) // it has only the file of the index, and its peers have nothing
		must.OK(t, restarted.updateIndex(t.Context()))
		must.Equal(t, l.Index.Last(gw1), l.LastEpoch())
	})
}

// TestAnApproverKeepsTheList loses the proposer for good as soon as its BATCH is accepted.
func TestAnApproverKeepsTheList(t *testing.T) {
	b := batchBench(t)
	leaf := b.signed(t, gw1, b.l.LastEpoch(), 0, false)
	must.Equal(t, offerTo(leaf, b), 0)
	b.round(t)
	list := encodeSamples(t, leaf)
	body := &record.BatchBody{List: sha256.Sum256(list), Count: 1}
	b.peer.has[body.List] = list
	must.OK(t, b.approveBatch(t.Context(), "v2", body))

	b.accept(t, batchList{leaves: [][]byte{leaf}})
	clear(b.peer.has)
	must.OK(t, b.updateIndex(t.Context()))
	must.Equal(t, b.Index.Last(gw1), b.l.LastEpoch())
}

// TestAProposerKeepsTheList has no approver store the list for it.
func TestAProposerKeepsTheList(t *testing.T) {
	b := batchBenchOf(t, fsmtest.Options{Verifiers: 1, Quorum: 1, CrashOnly: true})
	must.Equal(t, offerTo(b.signed(t, gw1, b.l.LastEpoch(), 0, false), b), 0)
	b.round(t)
	list, previous := b.currentList(b.wholeList)
	must.OK(t, b.proposeBatch(t.Context(), list, previous))
	must.OK(t, newBenchOn(t, b.l).updateIndex(t.Context()))
	must.Equal(t, b.Index.Last(gw1), b.l.LastEpoch())
}
