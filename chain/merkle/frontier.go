package merkle

import "golang.org/x/mod/sumdb/tlog"

// SplitStoredIndex maps the position of a stored hash to the leaf whose
// [Frontier.Append] returned it, and to its index in that result. Positions
// number all stored hashes consecutively, from the first leaf on.
func SplitStoredIndex(position uint64) (leaf uint64, place int) {
	level, n := tlog.SplitStoredHashIndex(int64(position))
	return (uint64(n)+1)<<level - 1, level
}

// Frontier is the right edge of a growing tree: the roots of its complete
// subtrees, at most one per bit of the size. That is enough to append leaves
// and compute the root in about a kilobyte, whatever the tree's size. The zero
// value is the empty tree.
type Frontier struct {
	size     uint64
	subtrees []Hash // largest subtree first; one per set bit of size
}

// LoadFrontier returns the frontier of the first size leaves from their stored
// hashes.
func LoadFrontier(size uint64, r Reader) (Frontier, error) {
	f := Frontier{size: size}
	var at []int64
	done := uint64(0) // leaves in the subtrees before
	for level := 63; level >= 0; level-- {
		if size>>level&1 == 1 {
			at = append(at, tlog.StoredHashIndex(level, int64(done>>level)))
			done += 1 << level
		}
	}
	var err error
	if len(at) > 0 {
		f.subtrees, err = r.ReadHashes(at)
	}
	return f, err
}

// Size returns the number of leaves.
func (f *Frontier) Size() uint64 { return f.size }

// Append adds a leaf and returns the hashes to store: the leaf's, then every
// subtree it completes.
func (f *Frontier) Append(leaf Hash) []Hash {
	stored := []Hash{leaf}
	node := leaf
	for n := f.size; n&1 == 1; n >>= 1 {
		last := len(f.subtrees) - 1
		node = tlog.NodeHash(f.subtrees[last], node)
		f.subtrees = f.subtrees[:last]
		stored = append(stored, node)
	}
	f.subtrees = append(f.subtrees, node)
	f.size++
	return stored
}

// Root returns the root of the tree.
func (f *Frontier) Root() Hash {
	if f.size == 0 {
		return Empty()
	}
	root := f.subtrees[len(f.subtrees)-1]
	for i := len(f.subtrees) - 2; i >= 0; i-- {
		root = tlog.NodeHash(f.subtrees[i], root)
	}
	return root
}

// Clone returns an independent copy, to which leaves can be appended
// tentatively.
func (f *Frontier) Clone() Frontier {
	return Frontier{size: f.size, subtrees: append([]Hash(nil), f.subtrees...)}
}
