package server

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"statnet/internal/disk"
)

// keyStale, in bucketCount, marks a file whose free pages may still hold deleted secrets.
const keyStale = "stale"

// compactTxBytes bounds the memory of one transaction while the vault is rewritten.
const compactTxBytes = 16 << 20

// eraseThrough deletes the secrets of all key generations up to and including the given one. bbolt
// leaves deleted values in free pages, so the file is then rewritten. A call that is interrupted is
// completed by the next one.
func (v *Vault) eraseThrough(generation uint64) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	stale := false
	err := v.db.Update(func(tx *bolt.Tx) error {
		stale = tx.Bucket([]byte(bucketCount)).Get([]byte(keyStale)) != nil
		for _, name := range []string{bucketNonce, bucketDealer, bucketSeed} {
			c := tx.Bucket([]byte(name)).Cursor()
			for key, _ := c.First(); key != nil && bytes.Compare(key, generationKey(generation+1)) < 0; key, _ = c.First() {
				if err := c.Delete(); err != nil {
					return err
				}
				stale = true
			}
		}
		if !stale {
			return nil
		}
		return tx.Bucket([]byte(bucketCount)).Put([]byte(keyStale), []byte{1})
	})
	if err == nil && stale {
		err = v.rewrite()
	}
	if err != nil {
		return fmt.Errorf("erase key generations up to %d: %w", generation, err)
	}
	return nil
}

// rewrite replaces the file by a copy of its live pages. The caller holds mu.
func (v *Vault) rewrite() error {
	temporary := v.path + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	fresh, err := disk.OpenBolt(temporary)
	if err != nil {
		return err
	}
	err = bolt.Compact(fresh, v.db, compactTxBytes)
	if err == nil {
		err = fresh.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucketCount)).Delete([]byte(keyStale)) })
	}
	if err == nil {
		err = os.Rename(temporary, v.path)
	}
	if err != nil {
		return errors.Join(err, fresh.Close(), os.Remove(temporary))
	}
	old := v.db
	v.db = fresh
	return errors.Join(disk.SyncDir(filepath.Dir(v.path)), old.Close())
}
