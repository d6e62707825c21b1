package samples_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// batchesOf returns a BATCH for each list.
func batchesOf(lists ...[]byte) (all []samples.Batch) {
	for i, list := range lists {
		all = append(all, samples.Batch{Leaf: uint64(i + 1), Previous: uint64(i), List: list})
	}
	return all
}

// rowsAfter returns all rows of an index that has added so many BATCHes in each transaction.
func rowsAfter(t *testing.T, batches []samples.Batch, atOnce int) (rows []string) {
	x, path := begun(t, nil)
	for some := range slices.Chunk(batches, atOnce) {
		must.OK(t, x.AddAll(some...))
	}
	must.OK(t, x.Close())
	must.OK(t, disk.Inspect(path, disk.CheckBolt, func(tx *bolt.Tx) error {
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			return b.ForEach(func(k, v []byte) error { rows = append(rows, fmt.Sprintf("%s %x %x", name, k, v)); return nil })
		})
	}))
	return rows
}

// Two gateways commit to the same patients, with gaps, resets and beatless epochs. One begins ahead of the other.
func TestOneTransactionIndexesLikeMany(t *testing.T) {
	l, random := fsmtest.New(t, fsmtest.Options{Proofs: true}), rand.New(rand.NewPCG(1, 2))
	own, next := l.Own(gw1), []uint64{1000, 1030}
	var lists [][]byte
	for range 100 {
		g := random.IntN(6) / 5
		next[g] += 1 + uint64(random.IntN(8)/7)
		s := l.SampleOf(l.Gateways[g], next[g], own...)
		switch i := random.IntN(len(own)); random.IntN(8) {
		case 0:
			s.Anew = []record.Pseudonym{own[i]}
		case 1:
			s.Beatless = make([]byte, len(own))
			s.Beatless[i] = 1
		}
		lists = append(lists, listOf(t, l.Seal(l.Gateways[g], s)))
	}
	want := rowsAfter(t, batchesOf(lists...), 1)
	must.Equal(t, rowsAfter(t, batchesOf(lists...), 17), want)
	must.Equal(t, rowsAfter(t, batchesOf(lists...), len(lists)), want)
}

// Every search allocates a cursor.
func TestConsecutiveEpochsNeedNoSearch(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 30})
	allocations := func(step uint64) float64 {
		var lists [][]byte
		for i := range uint64(50) {
			lists = append(lists, epochOf(l, 1000+i*step))
		}
		return testing.AllocsPerRun(1, func() {
			x, _ := begun(t, nil)
			must.OK(t, x.AddAll(batchesOf(lists...)...))
		})
	}
	if consecutive, withGaps := allocations(1), allocations(2); consecutive > withGaps/2 {
		t.Errorf("%.0f allocations, want at most half of the %.0f with gaps", consecutive, withGaps)
	}
}
