package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/test/must"
)

func TestSalvageSurvivesAnyDamage(t *testing.T) {
	const keys = 20
	path, size := filepath.Join(t.TempDir(), "a.db"), os.Getpagesize()
	valueOf := func(key byte) []byte { return bytes.Repeat([]byte{key}, size/8) }
	db, err := OpenBolt(path, "b")
	must.OK(t, err)
	must.OK(t, db.Update(func(tx *bolt.Tx) (err error) {
		for key := range byte(keys) {
			err = errors.Join(err, tx.Bucket([]byte("b")).Put([]byte{key}, valueOf(key)))
		}
		return err
	}))
	var root, used int
	must.OK(t, db.View(func(tx *bolt.Tx) error {
		root, used = int(tx.Bucket([]byte("b")).Root()), int(tx.Size())
		return nil
	}))
	must.OK(t, db.Close())
	data, err := os.ReadFile(path)
	must.OK(t, err)
	countIntact := func(content []byte) (n int) {
		must.OK(t, os.WriteFile(path, content, 0o600))
		s, err := OpenSalvage(path)
		must.OK(t, err)
		defer s.Close()
		for key := range byte(keys) {
			if bytes.Equal(s.Get("b", []byte{key}), valueOf(key)) {
				n++
			}
		}
		return n
	}
	must.Equal(t, countIntact(data), keys)
	must.Equal(t, countIntact(nil), 0)

	for page := 0; page < used; page += size { // none of these may panic
		countIntact(data[:page+pageHeader+1])
		for at := page; at < page+pageHeader+2*elementSize; at++ {
			data[at] ^= 0x81
			countIntact(data)
			data[at] ^= 0x81
		}
	}

	branch := data[root*size:]
	native.PutUint64(branch[pageHeader+8:], uint64(root)) // its first child is now itself
	must.Equal(t, countIntact(data), keys-int(keyAt(branch, 1)[0]))
}
