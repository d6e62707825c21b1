package chain

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestEntriesOfOneCall checks that a response has at most 1,000 leaves and 1
// MiB, but at least one leaf, without which a reader would ask for ever.
func TestEntriesOfOneCall(t *testing.T) {
	t.Parallel()
	src := fsmtest.New(t, fsmtest.Options{})
	for _, tt := range []struct {
		name      string
		size, max int // of each leaf, of the call
		want      int
	}{
		{"as many as asked for", 1, 7, 7},
		{"none", 1, 0, 0},
		{"a thousand", 1, 5000, 1000},
		{"1 MiB", maxEntryBytes / 4, 1000, 4},
		{"a byte more than 1 MiB", maxEntryBytes/4 + 1, 1000, 3},
		{"one that is longer", maxEntryBytes + 1, 1000, 1},
	} {
		l := ledgerAt(t, "", src)
		stored := 5
		if tt.size == 1 {
			stored = maxEntries + 3
		}
		err := l.db.Update(func(tx *bolt.Tx) error {
			leaf := bytes.Repeat([]byte("x"), tt.size)
			h := merkle.LeafHash(leaf)
			var errs []error
			for i := range uint64(stored) {
				errs = append(errs, tx.Bucket([]byte(bucketLeaf)).Put(be64(i), leaf), tx.Bucket([]byte(bucketHash)).Put(be64(i), h[:]))
			}
			return errors.Join(errs...)
		})
		must.OK(t, err)
		if got, err := l.entries(1, tt.max); err != nil || len(got) != tt.want {
			t.Errorf("%s: %d leaves, %v; want %d", tt.name, len(got), err, tt.want)
		}
		if got, err := l.entries(uint64(stored)-1, 1000); err != nil || len(got) != 1 {
			t.Errorf("%s: from the last leaf on there are %d, %v; want 1", tt.name, len(got), err)
		}
	}
}

// TestReadLedger reads present, absent and corrupted data.
func TestReadLedger(t *testing.T) {
	t.Parallel()
	src, id := asking(t, 1)
	l := folded(t, src)
	size := l.tree.Size()
	if _, err := l.leaf(size); !errors.Is(err, ErrNotFound) {
		t.Errorf("leaf behind the last: %v, want ErrNotFound", err)
	}
	if _, err := l.ReadHashes([]int64{1 << 40}); !errors.Is(err, merkle.ErrRange) {
		t.Errorf("a hash that is not there: %v, want ErrRange", err)
	}
	cmd := command(t, src.Leaves[src.Query(id).Leaf]).Data
	if index, ok := l.findLeaf(cmd); !ok || index != src.Query(id).Leaf {
		t.Errorf("a record that is in: %d, %v; want leaf %d", index, ok, src.Query(id).Leaf)
	}
	if _, ok := l.findLeaf(append(bytes.Clone(cmd), 0)); ok {
		t.Error("other bytes under the same key were found")
	}
	if _, ok := l.findLeaf(make([]byte, 40)); ok {
		t.Error("an unknown key was found")
	}
	err := l.db.Update(func(tx *bolt.Tx) error {
		return errors.Join(tx.Bucket([]byte(bucketLeaf)).Put(be64(2), []byte("other")), tx.Bucket([]byte(bucketNote)).Put([]byte("newest"), []byte("ab")))
	})
	must.OK(t, err)
	if _, err := l.leaf(2); damaged(err) == "" {
		t.Errorf("an altered leaf: %v, want damage", err)
	}
	if _, err := l.readValue(bucketNote, "newest"); damaged(err) == "" {
		t.Errorf("a value too short for its checksum: %v, want damage", err)
	}
	if v, err := l.readValue(bucketNote, "none"); v != nil || err != nil {
		t.Errorf("a value that was never written: %q, %v; want neither", v, err)
	}
}

// TestLedgerOfAnother checks that a file belongs to one GENESIS, and that no
// other record can start a ledger.
func TestLedgerOfAnother(t *testing.T) {
	t.Parallel()
	one, other := fsmtest.New(t, fsmtest.Options{}), fsmtest.New(t, fsmtest.Options{Gateways: 2})
	path := t.TempDir() + "/ledger.db"
	must.OK(t, ledgerAt(t, path, one).close())
	if _, err := openLedger(path, disk.OpenBolt, other.Leaves[0], one.Cluster, realState); err == nil || !strings.Contains(err.Error(), "another ledger") {
		t.Errorf("opened for another GENESIS: %v", err)
	}
	for name, leaf := range map[string][]byte{"junk": []byte("junk"), "a CUT": one.Leaves[1]} {
		if _, err := openLedger("", disk.OpenBolt, leaf, one.Cluster, realState); err == nil {
			t.Errorf("%s was taken for GENESIS", name)
		}
	}
}

// TestPrivateLedgerOnWindows covers Windows, where a file can be deleted only after it is closed.
func TestPrivateLedgerOnWindows(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	l := (*ledger)(nil)
	removeTemp = func(dir string) error {
		if l == nil {
			return &os.PathError{Op: "remove", Path: dir, Err: errors.New("used by another process")}
		}
		return os.RemoveAll(dir)
	}
	defer func() { removeTemp = os.RemoveAll }()
	src := fsmtest.New(t, fsmtest.Options{})
	l = ledgerAt(t, "", src)
	if leaf, err := l.leaf(0); err != nil || !bytes.Equal(leaf, src.Leaves[0]) {
		t.Errorf("its first leaf: %x, %v", leaf, err)
	}
	must.OK(t, l.close())
	if left, err := os.ReadDir(os.TempDir()); err != nil || len(left) > 0 {
		t.Errorf("behind it are %v, %v", left, err)
	}
}

// TestManifestSize checks that a manifest is read at the size limit and refused beyond it.
func TestManifestSize(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		size int
		ok   bool
	}{{maxManifest, true}, {maxManifest + 1, false}} {
		m := manifest{Note: make([]byte, tt.size)}
		data, err := record.EncodeStrict(m)
		must.OK(t, err)
		m.Note = m.Note[:2*tt.size-len(data)]
		if data, err = record.EncodeStrict(m); err != nil || len(data) != tt.size {
			t.Fatalf("%d bytes, %v; want %d", len(data), err, tt.size)
		}
		if _, err := parseManifest(data); (err == nil) != tt.ok {
			t.Errorf("manifest of %d bytes: %v, want it read: %v", tt.size, err, tt.ok)
		}
	}
	a := manifest{Applied: 5, Size: 3, Root: merkle.Hash{1}, Note: []byte("a")}
	for _, tt := range []struct {
		b    manifest
		want bool
	}{
		{manifest{Applied: 5, Size: 3, Root: merkle.Hash{1}}, true}, // a later note changes nothing
		{manifest{Applied: 6, Size: 3, Root: merkle.Hash{1}}, false},
		{manifest{Applied: 5, Size: 4, Root: merkle.Hash{1}}, false},
		{manifest{Applied: 5, Size: 3, Root: merkle.Hash{2}}, false},
	} {
		if got := a.sameLedger(tt.b); got != tt.want {
			t.Errorf("%+v and %+v: same %v, want %v", a, tt.b, got, tt.want)
		}
	}
}

// TestStateSnapshot checks that a start replays the leaves after the state
// snapshot, or all leaves if the snapshot is unusable.
func TestStateSnapshot(t *testing.T) {
	t.Parallel()
	src, _ := asking(t, 3)
	path := filepath.Join(t.TempDir(), "ledger.db")
	l := ledgerAt(t, path, src)
	for i, leaf := range src.Leaves[1:] {
		if i == len(src.Leaves)/2 {
			l.saveStateAt = 0
		}
		extend(t, l, leaf)
	}
	reopen := func(l *ledger) *ledger {
		must.OK(t, l.close())
		return ledgerAt(t, path, src)
	}
	again := reopen(l)
	if again.saveStateAt <= saveStateEvery {
		t.Error("the kept state was not used")
	}
	if again.state.Digest() != src.State.Digest() || again.tree.Root() != src.Tree.Root() || again.time.Load() != src.State.LedgerTime() {
		t.Error("another ledger after a start from the kept state")
	}
	// An old leaf that was changed on the disk is found when it is read.
	must.OK(t, again.db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(bucketLeaf)).Put(be64(9), []byte("x")) }))
	again = reopen(again)
	if _, err := again.leaf(9); damaged(err) == "" {
		t.Errorf("a changed leaf: %v, want damage", err)
	}
	must.OK(t, errors.Join(again.close(), os.Remove(again.stateFile())))
	if _, err := openLedger(path, disk.OpenBolt, src.Leaves[0], src.Cluster, realState); damaged(err) == "" {
		t.Errorf("folded from the first leaf on: %v, want damage", err)
	}
}
