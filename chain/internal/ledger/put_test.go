package ledger_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// commands returns commands with random idempotency keys and leaves of a usual size.
func commands(n int) (cmds [][]byte) {
	for i := range n {
		key := sha256.Sum256(fmt.Append(nil, i))
		cmds = append(cmds, bytes.Repeat(key[:], 16))
	}
	return cmds
}

func TestPutLeavesKeepsEachKeyWithItsLeaf(t *testing.T) {
	t.Parallel()
	l := ledgertest.Open(t, "", fsmtest.New(t, fsmtest.Options{}))
	first, cmds := l.Tree.Size(), commands(100)
	cmds = append(cmds, slices.Concat(cmds[0][:32], []byte("the same key, after the state has forgotten it")))
	want := l.Tree.Clone()
	must.OK(t, l.DB.Update(func(tx *bolt.Tx) error {
		must.OK(t, ledger.PutLeaves(tx, &l.Tree, cmds...))
		want.Append(merkle.LeafHash(cmds[0][32:]))
		for i := 1; i < len(cmds); i++ {
			want.Append(merkle.LeafHash(cmds[i][32:]))
			index := tx.Bucket([]byte(ledger.BucketKey)).Get(cmds[i][:32])
			must.Equal(t, index, ledger.BE64(first+uint64(i)))
			must.Equal(t, tx.Bucket([]byte(ledger.BucketLeaf)).Get(index), cmds[i][32:])
		}
		return nil
	}))
	must.Equal(t, l.Tree.Root(), want.Root())
}

// BenchmarkPutLeaves installs leaves in one transaction, as a new verifier does. Four times the leaves should take
// at most six times as long. Putting them singly shows the quadratic cost of unsorted keys.
func BenchmarkPutLeaves(b *testing.B) {
	for _, n := range []int{16_000, 64_000} {
		for _, way := range []struct {
			name  string
			batch int
		}{{"together", n}, {"singly", 1}} {
			b.Run(fmt.Sprint(way.name, "/", n), func(b *testing.B) {
				cmds := commands(n)
				for b.Loop() {
					l := ledgertest.Open(b, "", fsmtest.New(b, fsmtest.Options{}))
					must.OK(b, l.DB.Update(func(tx *bolt.Tx) error {
						for batch := range slices.Chunk(cmds, way.batch) {
							must.OK(b, ledger.PutLeaves(tx, &l.Tree, batch...))
						}
						return nil
					}))
				}
			})
		}
	}
}
