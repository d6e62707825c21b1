package server

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/crypto/he"
	"statnet/test/must"
)

func TestVaultRefusesWhatOthersCanRead(t *testing.T) {
	for _, tt := range []struct {
		name      string
		dir, file os.FileMode
		want      string
	}{
		{"closed", 0o700, 0o600, ""},
		{"directory open to the group", 0o750, 0o600, "0750"},
		{"file open to the group", 0o700, 0o640, "0640"},
		{"file open to others", 0o700, 0o604, "0604"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			v := newVault(t, dir)
			must.OK(t, errors.Join(v.Close(), os.Chmod(filepath.Join(dir, "server.db"), tt.file), os.Chmod(dir, tt.dir)))
			v, err := OpenVault(dir)
			if err == nil {
				defer v.Close()
			}
			if got := err != nil; got != (tt.want != "") || got && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("OpenVault = %v, want an error about %q", err, tt.want)
			}
		})
	}
}

// TestVaultKeepsTheFirst checks that neither a committed secret nor a querier's key is ever
// replaced.
func TestVaultKeepsTheFirst(t *testing.T) {
	v := newVault(t, filepath.Join(t.TempDir(), "data"))
	for _, value := range []string{"first", "second"} {
		if kept, err := v.putIfAbsent(bucketNonce, generationKey(1), []byte(value)); err != nil || string(kept) != "first" {
			t.Errorf("keep %s = %q, %v, want first", value, kept, err)
		}
	}
	id := record.Hash{1}
	if _, err := v.QuerierKey(id); !errors.Is(err, ErrNoKey) || !strings.Contains(err.Error(), "of query 0100000000000000: ") {
		t.Errorf("key of an unknown query = %v, want %v", err, ErrNoKey)
	}
	must.OK(t, errors.Join(v.PutQuerierKey(id, []byte("a")), v.PutQuerierKey(id, []byte("b"))))
	if key, err := v.QuerierKey(id); err != nil || !bytes.Equal(key, []byte("a")) {
		t.Errorf("key = %q, %v, want the first one", key, err)
	}
}

// TestVaultCountsNoFurtherThanItsLimit checks that a damaged or huge count is never read as
// remaining decryptions.
func TestVaultCountsNoFurtherThanItsLimit(t *testing.T) {
	v := newVault(t, filepath.Join(t.TempDir(), "data"))
	put := func(generation uint64, value []byte) {
		err := v.db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucketCount)).Put(generationKey(generation), value) })
		must.OK(t, err)
	}
	put(1, binary.BigEndian.AppendUint64(nil, 1<<63))
	if n, err := v.Decryptions(1); err != nil || n != he.MaxDecryptions {
		t.Errorf("openings = %d, %v, want %d", n, err, he.MaxDecryptions)
	}
	put(2, []byte{1})
	if n, err := v.Decryptions(2); err == nil {
		t.Errorf("openings of a damaged count = %d, want an error", n)
	}
}

// TestADamagedVaultIsSaid checks the errors for a damaged file and for a directory that cannot be
// created.
func TestADamagedVaultIsSaid(t *testing.T) {
	dir := t.TempDir()
	v := newVault(t, filepath.Join(dir, "data"))
	if _, found, err := v.Last(he.Digest{1}); found || err != nil {
		t.Errorf("a ciphertext that was never decrypted: %t, %v", found, err)
	}
	_, err := v.putIfAbsent(bucketOpened, make([]byte, 32), []byte{0xff})
	must.OK(t, err)
	if _, found, err := v.Last(he.Digest{}); found || err == nil {
		t.Errorf("a damaged record of a decryption: %t, %v", found, err)
	}
	if _, err := OpenVault(filepath.Join(dir, "data", "server.db")); err == nil {
		t.Error("a file is taken for the directory")
	}
}
