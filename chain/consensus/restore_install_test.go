package consensus

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/disk"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// lacking returns a node with l's current leaves, whose peers have more, and a
// snapshot of the peers' ledger.
func lacking(t *testing.T, l *fsmtest.Ledger, id record.Hash) (*Node, manifest) {
	t.Helper()
	n := still(t, l)
	n.replica.Applied = 7
	l.Settle(id, l.Replies(id))
	l.Cut(20)
	n.cfg.Peers = served{l: l}
	size := l.State.Size()
	return n, manifest{Applied: 50, Size: size, Root: l.Tree.Root(), Note: l.Note(size)}
}

// copiedLeaves is a file of leaves from an index on, as stageLeaves leaves it.
func copiedLeaves(t *testing.T, path string, from uint64, leaves [][]byte) *bolt.DB {
	t.Helper()
	db, err := disk.OpenBolt(path, ledger.BucketLeaf)
	if err == nil {
		t.Cleanup(func() { _ = db.Close() })
		err = putStagedLeaves(db, from, leaves...)
	}
	must.OK(t, err)
	return db
}

// unchanged reports whether the node returned by lacking still has its original ledger.
func unchanged(n *Node, size uint64) bool {
	return n.replica.Tree.Size() == size && n.replica.Applied == 7
}

// TestRestored checks that a snapshot's leaves are installed atomically. A
// download resumes an earlier one, and discards it if it leads to another root.
func TestRestored(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	other, otherID := ledgertest.Asking(t, 2)
	other.Settle(otherID, other.Replies(otherID))
	all := func(rest [][]byte) [][]byte { return rest }
	alone := func(n *Node, _ *fsmtest.Ledger, _ record.Hash, _ *manifest) { n.cfg.Peers = told{} }
	for _, tt := range []struct {
		name string
		left func(rest [][]byte) [][]byte // by an earlier attempt
		edit func(n *Node, l *fsmtest.Ledger, id record.Hash, m *manifest)
		want error // of the first attempt
		halt bool  // afterwards
	}{
		{name: "all from the peers"},
		{name: "two leaves are here", left: func(rest [][]byte) [][]byte { return rest[:2] }},
		{name: "all are here", left: all, edit: alone},
		{name: "one is nowhere", left: func(rest [][]byte) [][]byte { return rest[:len(rest)-1] }, edit: alone, want: errDown},
		{name: "leaves of another ledger are here", left: func([][]byte) [][]byte { return other.Leaves[len(other.Leaves)-3:] }, want: errRootMismatch},
		{name: "no quorum has signed it", edit: func(_ *Node, _ *fsmtest.Ledger, _ record.Hash, m *manifest) { m.Note = nil }},
		{name: "a leaf that the rules refuse", edit: func(_ *Node, l *fsmtest.Ledger, id record.Hash, m *manifest) {
			ledgertest.Smuggle(l, l.Seal("verifier/v1", &record.Close{QueryID: id, Participants: 99}))
			m.Size++
			m.Root, m.Note = l.Tree.Root(), l.Note(m.Size)
		}, want: chain.ErrDiverged, halt: true},
		{name: "into a node that has stopped", edit: func(n *Node, _ *fsmtest.Ledger, _ record.Hash, _ *manifest) { n.halt(errDown) }, want: errDown, halt: true},
	} {
		l, id := ledgertest.Asking(t, 1)
		before := l.State.Size()
		n, m := lacking(t, l, id)
		if tt.left != nil {
			_ = copiedLeaves(t, n.file(restoreFile), before, tt.left(l.Leaves[before:])).Close()
		}
		if tt.edit != nil {
			tt.edit(n, l, id, &m)
		}
		err := n.restoreSnapshot(t.Context(), m)
		if !errors.Is(err, tt.want) || (err == nil) != (tt.want == nil) || (n.replica.Halted != nil) != tt.halt {
			t.Errorf("%s: %v, halted %v; want %v, %t", tt.name, err, n.replica.Halted, tt.want, tt.halt)
		}
		if tt.want != nil && !unchanged(n, before) {
			t.Errorf("%s: the ledger has %d leaves of entry %d, want %d of 7", tt.name, n.replica.Tree.Size(), n.replica.Applied, before)
		}
		if tt.want == errRootMismatch { // raft is offered it again
			tt.want = n.restoreSnapshot(t.Context(), m)
		}
		if tt.want != nil {
			continue
		}
		if exists(n.file(restoreFile)) {
			t.Errorf("%s: the fetched leaves are still there", tt.name)
		}
		if n.replica.Tree.Root() != m.Root || n.replica.State.Digest() != l.State.Digest() || (n.replica.Newest.Size == m.Size) != (m.Note != nil) || n.replica.Applied != 50 {
			t.Errorf("%s: size %d, note %d, entry %d", tt.name, n.replica.Tree.Size(), n.replica.Newest.Size, n.replica.Applied)
		}
		if len(n.toSign) != 1 || n.toSign[0] != (signJob{m.Size, m.Root}) {
			t.Errorf("%s: to sign %v, want the checkpoint of the CUT", tt.name, n.toSign)
		}
		if b, err := n.replica.ReadValue(ledger.BucketState, "restored"); err != nil || !bytes.Equal(b, restoredTo(50)) {
			t.Errorf("%s: a restart reads that it was restored to %x, %v", tt.name, b, err)
		}
	}
}

var liars = map[string]liar{
	"another leaf": {leaves: func(good [][]byte) [][]byte {
		good[0] = append(bytes.Clone(good[0]), 1)
		return good
	}},
	"too many leaves": {leaves: func(good [][]byte) [][]byte { return append(good, good...) }},
	"no leaves":       {leaves: func([][]byte) [][]byte { return nil }},
	"another root":    {root: func([]byte) []byte { return make([]byte, 32) }},
	"half a root":     {root: func(b []byte) []byte { return b[:16] }},
}

// TestRestoreAmongLiars checks that a node restores from the honest peers while f others send false
// leaves and roots.
func TestRestoreAmongLiars(t *testing.T) {
	level.SkipIfQuick(t)
	t.Parallel()
	// The state machine accepts this CUT as the next leaf, so only the Merkle proof can expose it.
	fork, _ := ledgertest.Asking(t, 1)
	next := fork.State.Size()
	fork.Cut(20)
	all := maps.Clone(liars)
	all["a valid leaf of a fork"] = liar{leaves: func([][]byte) [][]byte { return fork.Leaves[next:] }}
	for name, lie := range all {
		l, id := ledgertest.Asking(t, 1)
		n, m := lacking(t, l, id)
		lie, calls := lie.counted()
		n.cfg.Peers, m.Note = served{l: l, lies: map[string]liar{"v2": lie}}, nil
		if err := n.restoreSnapshot(t.Context(), m); err != nil || n.replica.Tree.Root() != m.Root || n.replica.Halted != nil {
			t.Errorf("%s: %v, %d leaves, halted %v; want the %d of the others", name, err, n.replica.Tree.Size(), n.replica.Halted, m.Size)
		}
		if calls.Load() == 0 {
			t.Errorf("%s: the liar was never asked", name)
		}
	}
}

// TestForgedSnapshots offers a node manifests that no honest leader makes. None of them changes
// its ledger.
func TestForgedSnapshots(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	before := l.State.Size()
	n, good := lacking(t, l, id)
	for _, tt := range []struct {
		name string
		edit func(*manifest)
	}{
		{"another root", func(m *manifest) { m.Root[3] ^= 1 }},
		{"a tail that nobody has", func(m *manifest) { m.Size += 3 }},
		{"a note that no quorum signed, and another root", func(m *manifest) { m.Note, m.Root[1] = l.Note(m.Size, l.Verifiers[:2]...), m.Root[1]^1 }},
		{"no note and another root", func(m *manifest) { m.Note, m.Root[0] = nil, m.Root[0]^1 }},
		{"a note beyond the snapshot", func(m *manifest) { m.Size-- }},
		{"a root that one verifier confirms", func(m *manifest) {
			m.Root[0] ^= 1
			forged := m.Root
			n.cfg.Peers = served{l: l, lies: map[string]liar{"v2": {root: func([]byte) []byte { return forged[:] }}}}
		}},
	} {
		m := good
		tt.edit(&m)
		if err := n.restoreSnapshot(t.Context(), m); err == nil || !unchanged(n, before) || n.replica.Halted != nil {
			t.Errorf("%s: %v, %d leaves, halted %v; want the %d of before", tt.name, err, n.replica.Tree.Size(), n.replica.Halted, before)
		}
	}
	if err := n.restoreSnapshot(t.Context(), good); err != nil || n.replica.Tree.Root() != good.Root {
		t.Errorf("the honest one: %v", err)
	}
}

// TestRestoreOverOtherLeaves checks that a node whose leaves are not a prefix
// of a quorum's ledger halts with evidence and keeps its leaves.
func TestRestoreOverOtherLeaves(t *testing.T) {
	t.Parallel()
	own, _ := ledgertest.Asking(t, 1)
	l, id := ledgertest.Asking(t, 2)
	n := still(t, own)
	n.replica.Applied = 7
	_, m := lacking(t, l, id)
	n.cfg.Peers = served{l: l}
	err := n.restoreSnapshot(t.Context(), m)
	if !errors.Is(err, chain.ErrDiverged) || !errors.Is(n.replica.Halted, chain.ErrDiverged) || !unchanged(n, own.State.Size()) || !exists(n.file(divergedFile)) {
		t.Errorf("%v, halted %v, %d leaves; want diverged, on disk too, with the own %d", err, n.replica.Halted, n.replica.Tree.Size(), own.State.Size())
	}
	if files, err := os.ReadDir(n.file("evidence")); err != nil || len(files) != 1 {
		t.Errorf("%d evidence files, %v, want 1", len(files), err)
	}
}

// TestRequestRestore checks that a snapshot of the local ledger needs no leaves, and
// that one that is ahead in size but behind in Raft index, or the reverse, is
// refused.
func TestRequestRestore(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	n.replica.Applied = 10
	size := n.replica.Tree.Size()
	root := func(size uint64) merkle.Hash { return ledgertest.RootAt(t, n.replica.Ledger, size) }
	for _, tt := range []struct {
		name          string
		applied, size uint64
		root          merkle.Hash
		ok, diverged  bool
	}{
		{"the same", 10, size, root(size), true, false},
		{"an older one", 9, size - 1, root(size - 1), true, false},
		{"another root", 10, size, root(size - 1), false, true},
		{"more leaves of the same entry", 10, size + 1, root(size), false, false},
		{"fewer leaves of a later entry", 11, size - 1, root(size - 1), false, false},
	} {
		err := n.requestRestore(manifest{Applied: tt.applied, Size: tt.size, Root: tt.root})
		if (err == nil) != tt.ok || errors.Is(err, chain.ErrDiverged) != tt.diverged {
			t.Errorf("%s: %v, want it held %v, diverged %v", tt.name, err, tt.ok, tt.diverged)
		}
	}
}
