package receipt_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// wardOfThirty returns the receipt of a sum over 30 patients, with all blobs but that of the epochs.
func wardOfThirty(t testing.TB, epochs int) (*epochWard, *fixture) {
	world := fsmtest.NewReal(fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 5, Patients: 6}))
	w := epochWardOf(world.Ledger, nil)
	w.record(-1, epochs)
	key, q := orFatal(world.HE.NewQuerierKey(1))(t), w.query(stat.Mean, epochs)
	q.QuerierKey = world.Put(key.Public().Blob())
	id := w.Ask(q)
	size := world.Play(id, key.Public(), func(string) []uint16 { return []uint16{1} })
	f := ended(w.Ledger, id, world.Blobs[w.Query(id).ListDigest()], size)
	must.OK(t, f.receipt.AddBlobs(f.report(), func(d record.Hash) ([]byte, error) { return world.Blobs[d], nil }))
	return w, f
}

func TestEpochsOfADay(t *testing.T) {
	level.SkipIfQuick(t)
	w, f := wardOfThirty(t, day)
	must.Equal(t, w.audit(f), allVerified(30*day))
	must.Equal(t, w.lists, day+1)
	if size := len(archive(t, f.receipt)); size > 3_500_000 {
		t.Errorf("the receipt has %d bytes, want at most 3.5 MB", size)
	}
}

// repeater verifies one real proof in the place of each that it is given.
type repeater struct {
	*zk.Keys
	item zk.Item
}

func (r repeater) VerifyBatch(items []zk.Item) ([]int, error) {
	return r.Keys.VerifyBatch(slices.Repeat([]zk.Item{r.item}, len(items)))
}

func newRepeater(b *testing.B) repeater {
	keys, in := epochKeys(b), zk.EpochInput{Epoch: 1, Observed: 300, Rhythm: true, All: true}
	st := zk.EpochStatement{Origin: "origin", Gateway: gateway1, ComOld: zk.GenesisCommitment(), ComNew: orFatal(zk.State{}.Apply(in))(b).Commit(), Epoch: 1}
	return repeater{keys, zk.Item{Statement: st, Proof: orFatal(keys.ProveEpoch(b.Context(), st, zk.EpochWitness{Input: in}))(b)}}
}

// BenchmarkEpochs compares the audit of 30 patients, from the lists to the verified archive, with the verification of as
// many proofs alone. With -cpu 1 its times are CPU times.
func BenchmarkEpochs(b *testing.B) {
	keys := newRepeater(b)
	b.Run("proofs alone/days=1", func(b *testing.B) {
		for b.Loop() {
			for batch := range slices.Chunk(make([]zk.Item, 30*day), 128) {
				must.Equal(b, len(orFatal(keys.VerifyBatch(batch))(b)), 0)
			}
		}
	})
	for _, days := range []int{1, 10} {
		b.Run(fmt.Sprint("audit/days=", days), func(b *testing.B) {
			w, f := wardOfThirty(b, days*day)
			blobs, size := f.receipt.Blobs, int64(0)
			for b.Loop() {
				f.receipt.Blobs = slices.Clone(blobs)
				orFatal(w.collect(f))(b)
				sign(b, f.receipt, f.policy)
				file := bytes.NewReader(archive(b, f.receipt))
				report := orFatal(receipt.Verify(file, f.policy))(b)
				must.OK(b, orFatal(receipt.Read(file))(b).VerifyEpochs(b.Context(), report, func(record.Hash) (receipt.Checker, error) { return keys, nil }, silently))
				must.Equal(b, report.Epochs.Verified, 30*days*day)
				size = file.Size()
			}
			b.ReportMetric(float64(size)/1e6, "MB/receipt")
		})
	}
}
