package ledger_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/level"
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
		{"1 MiB", ledger.MaxEntryBytes / 4, 1000, 4},
		{"a byte more than 1 MiB", ledger.MaxEntryBytes/4 + 1, 1000, 3},
		{"one that is longer", ledger.MaxEntryBytes + 1, 1000, 1},
	} {
		l := ledgertest.Open(t, "", src)
		stored := 5
		if tt.size == 1 {
			stored = ledger.MaxEntries + 3
		}
		err := l.DB.Update(func(tx *bolt.Tx) error {
			leaf := bytes.Repeat([]byte("x"), tt.size)
			h := merkle.LeafHash(leaf)
			var errs []error
			for i := range uint64(stored) {
				errs = append(errs, tx.Bucket([]byte(ledger.BucketLeaf)).Put(ledger.BE64(i), leaf), tx.Bucket([]byte(ledger.BucketHash)).Put(ledger.BE64(i), h[:]))
			}
			return errors.Join(errs...)
		})
		must.OK(t, err)
		if got, err := l.Entries(1, tt.max); err != nil || len(got) != tt.want {
			t.Errorf("%s: %d leaves, %v; want %d", tt.name, len(got), err, tt.want)
		}
		if got, err := l.Entries(uint64(stored)-1, 1000); err != nil || len(got) != 1 {
			t.Errorf("%s: from the last leaf on there are %d, %v; want 1", tt.name, len(got), err)
		}
	}
}

// TestReadLedger reads present, absent and corrupted data.
func TestReadLedger(t *testing.T) {
	t.Parallel()
	src, id := ledgertest.Asking(t, 1)
	l := ledgertest.Stored(t, src)
	size := l.Tree.Size()
	if _, err := l.Leaf(size); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("leaf behind the last: %v, want ErrNotFound", err)
	}
	if _, err := l.ReadHashes([]int64{1 << 40}); !errors.Is(err, merkle.ErrRange) {
		t.Errorf("a hash that is not there: %v, want ErrRange", err)
	}
	cmd, err := record.Command(src.Leaves[src.Query(id).Leaf])
	must.OK(t, err)
	if index, ok := l.FindLeaf(cmd); !ok || index != src.Query(id).Leaf {
		t.Errorf("a record that is in: %d, %v; want leaf %d", index, ok, src.Query(id).Leaf)
	}
	if _, ok := l.FindLeaf(append(bytes.Clone(cmd), 0)); ok {
		t.Error("other bytes under the same key were found")
	}
	if _, ok := l.FindLeaf(make([]byte, 40)); ok {
		t.Error("an unknown key was found")
	}
	if v, err := l.ReadValue(ledger.BucketNote, "none"); v != nil || err != nil {
		t.Errorf("a value that was never written: %q, %v; want neither", v, err)
	}
	must.OK(t, l.DB.Update(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte(ledger.BucketLeaf)).Put(ledger.BE64(2), []byte("other"))
	}))
	if _, err := l.Leaf(2); ledgertest.DamagedFile(err) == "" {
		t.Errorf("an altered leaf: %v, want damage", err)
	}
}

// TestAStartChecksEveryValue damages values that a start has no need to read. The file has no mark of earlier damage.
func TestAStartChecksEveryValue(t *testing.T) {
	src := ledgertest.Tallied(t, 1)
	for _, tt := range []struct{ name, bucket, value string }{
		{"a wrong checksum", ledger.BucketState, "another value"},
		{"a value that is shorter than a checksum", ledger.BucketNote, "ab"},
	} {
		path := filepath.Join(t.TempDir(), "ledger.db")
		must.OK(t, ledgertest.Open(t, path, src).Close())
		ledgertest.EditFile(t, path, func(tx *bolt.Tx) error { return tx.Bucket([]byte(tt.bucket)).Put([]byte("unread"), []byte(tt.value)) })
		if _, err := ledger.Open(path, disk.OpenLog, src.Leaves[0], src.Cluster, ledger.RealState); ledgertest.DamagedFile(err) != path {
			t.Errorf("%s: %v, want damage of %s", tt.name, err, path)
		}
	}
}

// TestLedgerOfAnother checks that a file belongs to one GENESIS, and that no
// other record can start a ledger.
func TestLedgerOfAnother(t *testing.T) {
	t.Parallel()
	one, other := fsmtest.New(t, fsmtest.Options{}), fsmtest.New(t, fsmtest.Options{Gateways: 2})
	path := t.TempDir() + "/ledger.db"
	must.OK(t, ledgertest.Open(t, path, one).Close())
	if _, err := ledger.Open(path, disk.OpenLog, other.Leaves[0], one.Cluster, ledger.RealState); err == nil || !strings.Contains(err.Error(), "another ledger") {
		t.Errorf("opened for another GENESIS: %v", err)
	}
	for name, leaf := range map[string][]byte{"junk": []byte("junk"), "a CUT": one.Leaves[1]} {
		if _, err := ledger.Open("", disk.OpenLog, leaf, one.Cluster, ledger.RealState); err == nil {
			t.Errorf("%s was taken for GENESIS", name)
		}
	}
}

// TestPrivateLedgerOnWindows covers Windows, where a file can be deleted only after it is closed.
func TestPrivateLedgerOnWindows(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	l := (*ledger.Ledger)(nil)
	*ledger.RemoveTemp = func(dir string) error {
		if l == nil {
			return &os.PathError{Op: "remove", Path: dir, Err: errors.New("used by another process")}
		}
		return os.RemoveAll(dir)
	}
	defer func() { *ledger.RemoveTemp = os.RemoveAll }()
	src := fsmtest.New(t, fsmtest.Options{})
	l = ledgertest.Open(t, "", src)
	if leaf, err := l.Leaf(0); err != nil || !bytes.Equal(leaf, src.Leaves[0]) {
		t.Errorf("its first leaf: %x, %v", leaf, err)
	}
	must.OK(t, l.Close())
	if left, err := os.ReadDir(os.TempDir()); err != nil || len(left) > 0 {
		t.Errorf("behind it are %v, %v", left, err)
	}
}

// TestLongReplayIsNotRepeated opens a ledger for each new leaf, as a querier does for each query.
func TestLongReplayIsNotRepeated(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	src, _ := ledgertest.Asking(t, 3)
	for len(src.Leaves) < 110 {
		src.Cut(20)
	}
	path := filepath.Join(t.TempDir(), "ledger.db")
	var savedAt []uint64
	for _, leaf := range src.Leaves[1:] {
		l := &ledger.Replica{Ledger: ledgertest.Open(t, path, src)}
		due := l.SaveStateAt
		ledgertest.Extend(t, l.Ledger, leaf)
		l.Stop(ledger.ErrStopped)
		if l.SaveStateForNextStart(); l.SaveStateAt != due {
			savedAt = append(savedAt, l.Tree.Size())
		}
		must.OK(t, l.Close())
	}
	must.Equal(t, savedAt, []uint64{50, 100})
	must.Equal(t, ledgertest.Open(t, path, src).State.Digest(), src.State.Digest())
}

// TestStateSnapshot checks that a start replays the leaves after the state
// snapshot, or all leaves if the snapshot is unusable.
func TestStateSnapshot(t *testing.T) {
	t.Parallel()
	src, _ := ledgertest.Asking(t, 3)
	path := filepath.Join(t.TempDir(), "ledger.db")
	l := ledgertest.Open(t, path, src)
	for i, leaf := range src.Leaves[1:] {
		if i == len(src.Leaves)/2 {
			l.SaveStateAt = 0
		}
		ledgertest.Extend(t, l, leaf)
	}
	reopen := func(l *ledger.Ledger) *ledger.Ledger {
		must.OK(t, l.Close())
		return ledgertest.Open(t, path, src)
	}
	again := reopen(l)
	if again.SaveStateAt <= ledger.SaveStateEvery {
		t.Error("the kept state was not used")
	}
	if again.State.Digest() != src.State.Digest() || again.Tree.Root() != src.Tree.Root() || again.Time.Load() != src.State.LedgerTime() {
		t.Error("another ledger after a start from the kept state")
	}
	// An old leaf that was changed on the disk is found when it is read.
	must.OK(t, again.DB.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte(ledger.BucketLeaf)).Put(ledger.BE64(9), []byte("x")) }))
	again = reopen(again)
	if _, err := again.Leaf(9); ledgertest.DamagedFile(err) == "" {
		t.Errorf("a changed leaf: %v, want damage", err)
	}
	must.OK(t, errors.Join(again.Close(), os.Remove(again.StateFile())))
	if _, err := ledger.Open(path, disk.OpenLog, src.Leaves[0], src.Cluster, ledger.RealState); ledgertest.DamagedFile(err) == "" {
		t.Errorf("folded from the first leaf on: %v, want damage", err)
	}
}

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
