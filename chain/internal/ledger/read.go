package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/mod/sumdb/tlog"

	"statnet/chain/merkle"
)

// ReadHashes implements [merkle.Reader]. It checks each hash against what it
// was computed from, because a damaged one would look like a fork.
func (l *Ledger) ReadHashes(indexes []int64) ([]merkle.Hash, error) {
	out := make([]merkle.Hash, len(indexes))
	err := l.DB.View(func(tx *bolt.Tx) error {
		for i, x := range indexes {
			leaf, level := merkle.SplitStoredIndex(uint64(x))
			stored, found := l.storedHash(tx, leaf, level)
			if !found && leaf >= l.storedSize(tx) {
				return fmt.Errorf("stored hash %d: %w", x, merkle.ErrRange)
			}
			if stored != l.computeHash(tx, leaf, level) {
				return l.DB.Fail("leaf %d: hash mismatch", leaf)
			}
			out[i] = stored
		}
		return nil
	})
	return out, err
}

// storedHash returns the hash of the subtree of that level which ends with leaf.
func (l *Ledger) storedHash(tx *bolt.Tx, leaf uint64, level int) (h merkle.Hash, found bool) {
	row := l.DB.Bucket(tx, BucketHash).Get(BE64(leaf))
	if len(row) < (level+1)*merkle.HashSize {
		return h, false
	}
	return merkle.Hash(row[level*merkle.HashSize:]), true
}

// computeHash computes a stored hash from its leaf or its two children.
func (l *Ledger) computeHash(tx *bolt.Tx, leaf uint64, level int) merkle.Hash {
	if level == 0 {
		return merkle.LeafHash(l.DB.Bucket(tx, BucketLeaf).Get(BE64(leaf)))
	}
	left, _ := l.storedHash(tx, leaf-1<<(level-1), level-1)
	right, _ := l.storedHash(tx, leaf, level-1)
	return tlog.NodeHash(left, right)
}

// storedSize returns the number of leaves in tx. Unlike Tree, it needs no lock.
func (l *Ledger) storedSize(tx *bolt.Tx) uint64 {
	last, _ := l.DB.Bucket(tx, BucketLeaf).Cursor().Last()
	if len(last) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(last) + 1
}

// Root returns the Merkle root of the first size leaves.
func (l *Ledger) Root(size uint64) (merkle.Hash, error) { return merkle.Root(size, l) }

// Leaf reads one leaf and checks its hash.
func (l *Ledger) Leaf(index uint64) ([]byte, error) {
	es, err := l.Entries(index, 1)
	if err != nil {
		return nil, err
	}
	if len(es) == 0 {
		return nil, fmt.Errorf("leaf %d: %w", index, ErrNotFound)
	}
	return es[0], nil
}

// Entries reads leaves starting at index from, within the limits of one call.
// It checks each leaf's index and hash, because bbolt does not detect corrupt data.
func (l *Ledger) Entries(from uint64, max int) ([][]byte, error) {
	var out [][]byte
	total := 0
	err := l.DB.View(func(tx *bolt.Tx) error {
		c := l.DB.Bucket(tx, BucketLeaf).Cursor()
		for k, v := c.Seek(BE64(from)); k != nil && len(out) < min(max, MaxEntries); k, v = c.Next() {
			if total += len(v); total > maxEntryBytes && len(out) > 0 {
				break
			}
			index := from + uint64(len(out))
			if !bytes.Equal(k, BE64(index)) {
				return l.DB.Fail("leaf %d missing", index)
			}
			if stored, _ := l.storedHash(tx, index, 0); stored != merkle.LeafHash(v) {
				return l.DB.Fail("leaf %d: hash mismatch", index)
			}
			out = append(out, bytes.Clone(v))
		}
		return nil
	})
	return out, err
}

// FindLeaf returns the index of the leaf that is byte for byte the record in
// cmd. It finds none in a damaged file, which then accepts no record either.
func (l *Ledger) FindLeaf(cmd []byte) (index uint64, ok bool) {
	_ = l.DB.View(func(tx *bolt.Tx) error {
		k := l.DB.Bucket(tx, BucketKey).Get(cmd[:32])
		if len(k) == 8 && bytes.Equal(l.DB.Bucket(tx, BucketLeaf).Get(k), cmd[32:]) {
			index, ok = binary.BigEndian.Uint64(k), true
		}
		return nil
	})
	return index, ok
}
