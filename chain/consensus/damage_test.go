package consensus

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

var alone played

// used returns a stopped cluster of one verifier with leaves, CUTs, a journal
// and a stored note.
func used(t *testing.T) *harness {
	t.Helper()
	return alone.harness(t, single, func(h *harness) {
		h.start()
		h.writeDays("v1", 0, 12)
		h.cosigned(h.node("v1").Status().Size)
	})
}

// openIn opens a node over a directory; on success it closes it again.
func (h *harness) openIn(id, dir string) (Status, error) {
	h.t.Helper()
	n, err := h.tryOpen(id, func(c *Config) { c.Dir = dir })
	if err != nil {
		return Status{}, err
	}
	s := n.Status()
	return s, n.Close()
}

// TestEditedLedger changes ledger.db through bbolt itself, past every page
// check: the leaves' own hashes must notice.
func TestEditedLedger(t *testing.T) {
	t.Parallel()
	h := used(t)
	flip := func(bucket, key string) func(*bolt.Tx) error {
		return func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte(bucket))
			v := bytes.Clone(b.Get([]byte(key)))
			v[len(v)/2] ^= 1
			return b.Put([]byte(key), v)
		}
	}
	drop := func(bucket, key string) func(*bolt.Tx) error {
		return func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucket)).Delete([]byte(key)) }
	}
	at := func(i uint64) string { return string(ledger.BE64(i)) }
	tests := []struct {
		name string
		edit func(*bolt.Tx) error
	}{
		{"flipped leaf", flip(ledger.BucketLeaf, at(7))},
		{"flipped hash", flip(ledger.BucketHash, at(7))},
		{"missing leaf", drop(ledger.BucketLeaf, at(7))},
		{"missing hash", drop(ledger.BucketHash, at(7))},
		{"flipped head", flip(ledger.BucketState, "head")},
		{"missing head", drop(ledger.BucketState, "head")},
		{"flipped note", flip(ledger.BucketNote, "newest")},
		{"last leaf dropped", func(tx *bolt.Tx) error {
			c := tx.Bucket([]byte(ledger.BucketLeaf)).Cursor()
			c.Last()
			return c.Delete()
		}},
		{"two leaves swapped", func(tx *bolt.Tx) error {
			b := tx.Bucket([]byte(ledger.BucketLeaf))
			x, y := bytes.Clone(b.Get([]byte(at(7)))), bytes.Clone(b.Get([]byte(at(8))))
			return errors.Join(b.Put([]byte(at(7)), y), b.Put([]byte(at(8)), x))
		}},
		{"idem key lost", func(tx *bolt.Tx) error {
			c := tx.Bucket([]byte(ledger.BucketKey)).Cursor()
			c.First()
			return c.Delete()
		}},
	}
	for _, tt := range tests {
		dir := testkit.Copy(t, h.path("v1"))
		path := filepath.Join(dir, "ledger.db")
		ledgertest.EditFile(t, path, tt.edit)
		if _, err := h.openIn("v1", dir); ledgertest.DamagedFile(err) != path {
			t.Errorf("%s: %v, want a damage error of %s", tt.name, err, path)
		}
	}
}

// TestInstance checks that a wiped or copied data directory can never rejoin under its id.
func TestInstance(t *testing.T) {
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	must.OK(t, os.RemoveAll(h.path("v1")))
	if _, err := h.tryOpen("v1"); !errors.Is(err, chain.ErrInstance) {
		t.Errorf("wiped directory: %v, want ErrInstance", err)
	}
	must.OK(t, chain.WriteInstance(h.path("v1"), [16]byte{9}))
	if _, err := h.tryOpen("v1"); !errors.Is(err, chain.ErrInstance) {
		t.Errorf("another instance: %v, want ErrInstance", err)
	}
	if err := chain.WriteInstance(h.path("v2"), [16]byte{2}); err == nil {
		t.Error("a directory was marked twice")
	}
}

func TestWrongIdentity(t *testing.T) {
	t.Parallel()
	h := newHarness(t, fsmtest.Options{}, looseState)
	other := fsmtest.New(t, fsmtest.Options{Gateways: 2})
	tests := []struct {
		name string
		edit func(*Config)
	}{
		{"unknown id", func(c *Config) { c.ID = "v9" }},
		{"another's record key", func(c *Config) { c.RecordKey = fsmtest.Signer("verifier/v2") }},
		{"key under another path", func(c *Config) { c.RecordKey = fsmtest.Signer("server/s1") }},
		{"another's cosign key", func(c *Config) { c.CosignKey = fsmtest.CosignKey("verifier/v2") }},
		{"another cluster.yaml", func(c *Config) { c.Cluster = other.Cluster }},
		{"another GENESIS", func(c *Config) { c.Genesis = other.Leaves[0] }},
		{"GENESIS of nobody", func(c *Config) { c.Genesis = h.audit("gateway/gw-1", 1) }},
		{"forged GENESIS", func(c *Config) {
			c.Genesis = bytes.Clone(c.Genesis)
			c.Genesis[len(c.Genesis)-1] ^= 1
		}},
		{"no peers", func(c *Config) { c.Peers = nil }},
	}
	for _, tt := range tests {
		if n, err := h.tryOpen("v1", tt.edit); err == nil {
			t.Errorf("%s: opened", tt.name)
			_ = n.Close()
		}
		must.OK(t, os.RemoveAll(h.path("v1")))
		h.mark("v1")
	}
}
