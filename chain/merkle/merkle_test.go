package merkle_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/transparency-dev/merkle/compact"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"

	"statnet/chain/merkle"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func tree(n int) *fsmtest.Tree {
	var m fsmtest.Tree
	for i := range n {
		m.Append(merkle.LeafHash(fmt.Appendf(nil, "leaf-%d", i)))
	}
	return &m
}

func TestKnownRoot(t *testing.T) {
	const want = "0b007fb915eb9b2a146f54b1c86ec53b664f8e455b7660b0b6ee13edc0d921c0"
	m := tree(7)
	got, err := merkle.Root(7, m)
	if err != nil || hex.EncodeToString(got[:]) != want {
		t.Errorf("root of leaf-0..leaf-6 = %x, %v, want %s", got, err, want)
	}
	if f := m.Root(); f != got {
		t.Errorf("frontier root = %x, want %x", f, got)
	}
}

// TestLoadFrontier checks that a frontier loaded from stored hashes equals the one built
// by appending.
func TestLoadFrontier(t *testing.T) {
	all := tree(130)
	for size := range 130 {
		f, err := merkle.LoadFrontier(uint64(size), all)
		grown := tree(size).Frontier
		if err != nil || f.Size() != uint64(size) || f.Root() != grown.Root() {
			t.Fatalf("size %d: root %x, %v; want %x", size, f.Root(), err, grown.Root())
		}
		if f.Append(merkle.LeafHash(nil)); size > 0 {
			grown.Append(merkle.LeafHash(nil))
			if f.Root() != grown.Root() {
				t.Fatalf("size %d: it grows differently", size)
			}
		}
	}
	if _, err := merkle.LoadFrontier(131, all); err == nil {
		t.Error("a frontier of more leaves than there are")
	}
}

// A round-trip test would pass without domain separation, so this one compares
// with the bytes in the RFC.
func TestDomainSeparation(t *testing.T) {
	if got, want := merkle.LeafHash([]byte("x")), sha256.Sum256([]byte("\x00x")); got != want {
		t.Errorf("leaf hash = %x, want %x", got, want)
	}
	a, b := merkle.LeafHash([]byte("a")), merkle.LeafHash([]byte("b"))
	want := sha256.Sum256(append(append([]byte{1}, a[:]...), b[:]...))
	var m fsmtest.Tree
	m.Append(a)
	m.Append(b)
	if got := m.Root(); got != want {
		t.Errorf("root of two = %x, want %x", got, want)
	}
	// The two hashes of a node, shown as a record, must not prove.
	forged := merkle.LeafHash(append(a[:], b[:]...))
	if err := merkle.VerifyInclusion(0, 1, m.Root(), forged, nil); !errors.Is(err, merkle.ErrProof) {
		t.Errorf("node shown as a leaf: %v, want ErrProof", err)
	}
}

// TestAgainstOther compares every proof of small trees with
// transparency-dev/merkle.
func TestAgainstOther(t *testing.T) {
	var sizes []uint64
	for size := range uint64(65) {
		sizes = append(sizes, size+1)
	}
	againstOther(t, sizes)
}

// TestLargeAgainstOther does the same with trees of up to 100,000 leaves, around
// every power of two: proofs of those sizes with each other, and of the leaves
// beside them.
func TestLargeAgainstOther(t *testing.T) {
	if testing.Short() {
		t.Skip("100,000 leaves")
	}
	const large = 100_000
	sizes := []uint64{77_777, large - 1, large}
	for n := uint64(1); n < large; n *= 2 {
		sizes = append(sizes, max(1, n-1), n, n+1)
	}
	againstOther(t, sizes)
}

// againstOther compares the roots of trees of these sizes, and the proofs between any two of them.
func againstOther(t *testing.T, sizes []uint64) {
	t.Helper()
	largest := slices.Max(sizes)
	m, roots := tree(int(largest)), map[uint64][]byte{}
	r := (&compact.RangeFactory{Hash: rfc6962.DefaultHasher.HashChildren}).NewEmptyRange(0)
	for size := uint64(1); size <= largest; size++ {
		h := merkle.LeafHash(fmt.Appendf(nil, "leaf-%d", size-1))
		must.OK(t, r.Append(h[:], nil))
		if !slices.Contains(sizes, size) {
			continue
		}
		want, err := r.GetRootHash(nil)
		if got, ownErr := merkle.Root(size, m); err != nil || ownErr != nil || string(got[:]) != string(want) {
			t.Fatalf("root of %d = %x, %v, want %x, %v", size, got, ownErr, want, err)
		}
		roots[size] = want
	}
	for size, root := range roots {
		for from, old := range roots {
			if from <= size {
				checkInclusion(t, m, from-1, size, root)
				checkConsistency(t, m, from, size, old, root)
			}
		}
	}
}

// checkInclusion has a proof of ours verified by both.
func checkInclusion(t *testing.T, m *fsmtest.Tree, i, size uint64, root []byte) {
	t.Helper()
	leaf := merkle.LeafHash(fmt.Appendf(nil, "leaf-%d", i))
	p, err := merkle.ProveInclusion(i, size, m)
	must.OK(t, err)
	if err := proof.VerifyInclusion(rfc6962.DefaultHasher, i, size, leaf[:], byteSlices(p), root); err != nil {
		t.Fatalf("leaf %d of %d: %v", i, size, err)
	}
	must.OK(t, merkle.VerifyInclusion(i, size, [32]byte(root), leaf, p))
}

func checkConsistency(t *testing.T, m *fsmtest.Tree, from, size uint64, old, root []byte) {
	t.Helper()
	p, err := merkle.ProveConsistency(from, size, m)
	must.OK(t, err)
	if err := proof.VerifyConsistency(rfc6962.DefaultHasher, from, size, byteSlices(p), old, root); err != nil {
		t.Fatalf("%d to %d: %v", from, size, err)
	}
	must.OK(t, merkle.VerifyConsistency(from, size, [32]byte(old), [32]byte(root), p))
}

func byteSlices(p []merkle.Hash) [][]byte {
	out := make([][]byte, 0, len(p))
	for i := range p {
		out = append(out, p[i][:])
	}
	return out
}

func TestBounds(t *testing.T) {
	m := tree(7)
	root, leaf := m.Root(), merkle.LeafHash([]byte("leaf-3"))
	p, _ := merkle.ProveInclusion(3, 7, m)
	long := make([]merkle.Hash, 1000)
	one := func(_ any, err error) error { return err }
	tests := []struct {
		name string
		err  error
		want error
	}{
		{"leaf at the size", one(merkle.ProveInclusion(7, 7, m)), merkle.ErrRange},
		{"leaf of nothing", one(merkle.ProveInclusion(0, 0, m)), merkle.ErrRange},
		{"size over the stored", one(merkle.ProveInclusion(3, 9, m)), merkle.ErrRange},
		{"size over int64", one(merkle.ProveInclusion(0, math.MaxUint64, m)), merkle.ErrRange},
		{"consistency from nothing", one(merkle.ProveConsistency(0, 7, m)), merkle.ErrRange},
		{"consistency backwards", one(merkle.ProveConsistency(7, 6, m)), merkle.ErrRange},
		{"root over int64", one(merkle.Root(math.MaxUint64, m)), merkle.ErrRange},
		{"check at the size", merkle.VerifyInclusion(7, 7, root, leaf, p), merkle.ErrRange},
		{"check over int64", merkle.VerifyInclusion(1<<63, math.MaxUint64, root, leaf, p), merkle.ErrRange},
		{"check from nothing", merkle.VerifyConsistency(0, 7, merkle.Empty(), root, nil), merkle.ErrRange},
		{"check backwards", merkle.VerifyConsistency(7, 6, root, root, nil), merkle.ErrRange},
		{"long proof", merkle.VerifyInclusion(3, 7, root, leaf, long), merkle.ErrProof},
		{"long consistency", merkle.VerifyConsistency(3, 7, root, root, long), merkle.ErrProof},
		{"wrong index", merkle.VerifyInclusion(2, 7, root, leaf, p), merkle.ErrProof},
		{"wrong leaf", merkle.VerifyInclusion(3, 7, root, root, p), merkle.ErrProof},
		{"wrong root", merkle.VerifyInclusion(3, 7, leaf, leaf, p), merkle.ErrProof},
		{"short proof", merkle.VerifyInclusion(3, 7, root, leaf, p[1:]), merkle.ErrProof},
		{"same size, other root", merkle.VerifyConsistency(7, 7, leaf, root, nil), merkle.ErrProof},
		{"root of more than is stored", one(merkle.Root(9, m)), merkle.ErrRange},
		{"consistency of more than is stored", one(merkle.ProveConsistency(3, 9, m)), merkle.ErrRange},
		{"root over the limit", one(merkle.Root(merkle.MaxSize+1, m)), merkle.ErrRange},
		{"check of the largest tree", merkle.VerifyInclusion(0, merkle.MaxSize, root, leaf, p), merkle.ErrProof},
		{"check over the limit", merkle.VerifyInclusion(0, merkle.MaxSize+1, root, leaf, p), merkle.ErrRange},
		{"consistency of the largest tree", merkle.VerifyConsistency(1, merkle.MaxSize, leaf, root, p), merkle.ErrProof},
		{"consistency over the limit", merkle.VerifyConsistency(1, merkle.MaxSize+1, leaf, root, p), merkle.ErrRange},
		{"consistency made over the limit", one(merkle.ProveConsistency(1, merkle.MaxSize+1, m)), merkle.ErrRange},
		{"right", merkle.VerifyInclusion(3, 7, root, leaf, p), nil},
		{"same size, same root", merkle.VerifyConsistency(7, 7, root, root, nil), nil},
	}
	for _, tt := range tests {
		if !errors.Is(tt.err, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, tt.err, tt.want)
		}
	}
}

func TestEmptyTree(t *testing.T) {
	var m fsmtest.Tree
	root, err := merkle.Root(0, &m)
	if want := merkle.Hash(sha256.Sum256(nil)); err != nil || root != want || m.Root() != want || m.Size() != 0 {
		t.Errorf("root of nothing = %x, %v and %x, want %x", root, err, m.Root(), want)
	}
}

func TestFrontierClone(t *testing.T) {
	m := tree(5)
	c := m.Clone()
	c.Append(merkle.LeafHash([]byte("other")))
	m.Append(merkle.LeafHash([]byte("leaf-5")))
	if got, want := m.Root(), tree(6).Root(); got != want {
		t.Errorf("root after a clone was used = %x, want %x", got, want)
	}
	if c.Size() != 6 {
		t.Errorf("size %d, want 6", c.Size())
	}
}

func TestStored(t *testing.T) {
	var f merkle.Frontier
	position := uint64(0)
	for i := range uint64(100) {
		for place := range f.Append(merkle.LeafHash(nil)) {
			if leaf, got := merkle.SplitStoredIndex(position); leaf != i || got != place {
				t.Errorf("stored hash %d = leaf %d, place %d, want %d, %d", position, leaf, got, i, place)
			}
			position++
		}
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(uint64(3), uint64(7), make([]byte, 96))
	f.Fuzz(func(t *testing.T, a, b uint64, p []byte) {
		var hs []merkle.Hash
		for ; len(p) >= 32; p = p[32:] {
			hs = append(hs, merkle.Hash(p))
		}
		root := merkle.LeafHash([]byte("root"))
		if merkle.VerifyInclusion(a, b, root, merkle.LeafHash(nil), hs) == nil {
			t.Error("a made-up inclusion proof verifies")
		}
		if a != b && merkle.VerifyConsistency(a, b, merkle.LeafHash(nil), root, hs) == nil {
			t.Error("a made-up consistency proof verifies")
		}
	})
}
