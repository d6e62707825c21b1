package ledger

import (
	"bytes"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
)

// CheckFile checks every page, leaf and value of a ledger that is not open, and
// changes nothing. checkPages is [disk.CheckBolt] or [disk.CheckAfterCut].
func CheckFile(path string, checkPages disk.PageCheck) error {
	return disk.Inspect(path, checkPages, func(tx *bolt.Tx) error {
		if err := checkContents(tx); err != nil {
			return disk.Damaged(path, "%v", err)
		}
		return nil
	})
}

// checkAllLeaves is like [CheckFile] for an open ledger whose pages have all
// been checked.
func (l *Ledger) checkAllLeaves() error {
	return l.DB.View(func(tx *bolt.Tx) error {
		if err := checkContents(tx); err != nil {
			return l.DB.Fail("%v", err)
		}
		return nil
	})
}

// checkAllValues checks every value that [PutValue] has stored. There are few of
// them at any age, so every start can afford it.
func (l *Ledger) checkAllValues(tx *bolt.Tx) error {
	for _, bucket := range valueBuckets {
		if err := checkValues(l.DB.Bucket(tx, bucket).CheckAll(), bucket); err != nil {
			return l.DB.Fail("%v", err)
		}
	}
	return nil
}

func checkContents(tx *bolt.Tx) error {
	if first, _ := tx.Cursor().First(); first == nil {
		return nil // the creation was interrupted
	}
	for _, bucket := range valueBuckets {
		if err := checkValues(tx.Bucket([]byte(bucket)), bucket); err != nil {
			return err
		}
	}
	return checkLeaves(tx)
}

// checkValues checks the checksums in a bucket that [PutValue] writes.
func checkValues(values *bolt.Bucket, bucket string) error {
	if values == nil {
		return errors.New("a bucket is missing")
	}
	return values.ForEach(func(k, v []byte) error {
		if !hasChecksum(bucket, string(k), v) {
			return fmt.Errorf("%s %q: checksum mismatch", bucket, k)
		}
		return nil
	})
}

// checkLeaves checks every leaf against its hashes and its idempotency key, and
// their root against the head. It does not apply them.
func checkLeaves(tx *bolt.Tx) error {
	leaves, hashes, keys := tx.Bucket([]byte(BucketLeaf)), tx.Bucket([]byte(BucketHash)), tx.Bucket([]byte(BucketKey))
	if leaves == nil || hashes == nil || keys == nil {
		return errors.New("a bucket is missing")
	}
	var tree merkle.Frontier
	err := leaves.ForEach(func(k, leaf []byte) error {
		index := tree.Size()
		if !bytes.Equal(k, BE64(index)) {
			return fmt.Errorf("leaf %d missing", index)
		}
		if !bytes.Equal(hashes.Get(k), joinHashes(tree.Append(merkle.LeafHash(leaf)))) {
			return fmt.Errorf("leaf %d: hash mismatch", index)
		}
		if !isIndexed(keys, leaves, leaf) {
			return fmt.Errorf("leaf %d: idempotency key mismatch", index)
		}
		return nil
	})
	if err != nil || tree.Size() == 0 {
		return err
	}
	root := tree.Root()
	if !bytes.HasSuffix(tx.Bucket([]byte(BucketState)).Get([]byte("head")), append(BE64(tree.Size()), root[:]...)) {
		return fmt.Errorf("the head is not that of its %d leaves", tree.Size())
	}
	return nil
}

// isIndexed reports whether the idempotency key of leaf leads to it, or to
// another leaf with that key.
func isIndexed(keys, leaves *bolt.Bucket, leaf []byte) bool {
	cmd, err := record.Command(leaf)
	if err != nil {
		return true // the leaf has its hash, and needs a newer build
	}
	found := leaves.Get(keys.Get(cmd[:32]))
	if bytes.Equal(found, leaf) {
		return true
	}
	other, err := record.Command(found)
	return err == nil && bytes.Equal(other[:32], cmd[:32])
}
