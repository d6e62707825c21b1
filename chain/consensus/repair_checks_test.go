package consensus

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/signer"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestNotesForARepair checks that only peers' checkpoints that cover what this
// node signed count, and that none may carry a signature that its journal has
// lost.
func TestNotesForARepair(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	key := fsmtest.CosignKey("verifier/v1").Public().(ed25519.PublicKey)
	own, others := l.Verifiers[:3], l.Verifiers[1:]
	for _, tt := range []struct {
		name  string
		last  uint64 // signed by this node
		notes map[string][]byte
		want  []uint64 // sizes
		err   error
	}{
		{"the largest first, each once", 3, map[string][]byte{"v2": l.Note(size-1, others...), "v3": l.Note(size, others...), "v4": l.Note(size, others...)}, []uint64{size, size - 1}, nil},
		{"of what was signed, and shorter", size - 1, map[string][]byte{"v2": l.Note(size-1, own...), "v3": l.Note(size-2, others...)}, []uint64{size - 1}, nil},
		{"one that is none", 3, map[string][]byte{"v2": []byte("hello"), "v3": l.Note(size, others...)}, []uint64{size}, nil},
		{"all too short", size, map[string][]byte{"v2": l.Note(size-1, others...)}, nil, ErrNoPeer},
		{"nobody there", 0, nil, nil, ErrNoPeer},
		{"a signature that was forgotten", size - 1, map[string][]byte{"v2": l.Note(size, own...)}, nil, ErrIrreparable},
	} {
		n.cfg.Peers = told{says: tt.notes}
		r := &repairer{n: n, last: signer.Entry{Size: tt.last},
			id: signer.Identity{Origin: n.replica.Origin, Cosigner: note.NewCosigner(n.replica.Origin, "v1", key)}}
		got, err := r.fetchNotes(t.Context())
		if !errors.Is(err, tt.err) || len(got) != len(tt.want) || err != nil && strings.Contains(err.Error(), "nil") {
			t.Errorf("%s: %d checkpoints, %v; want %v, %v", tt.name, len(got), err, tt.want, tt.err)
			continue
		}
		for i, s := range got {
			if s.Size != tt.want[i] || !bytes.Contains(s.Note, s.Text()) {
				t.Errorf("%s: checkpoint %d of size %d, want %d with its note", tt.name, i, s.Size, tt.want[i])
			}
		}
	}
}

// TestRepairChecksRoots checks that a ledger rebuilt from peers' leaves must match
// the journal, the snapshot and the quorum's note.
func TestRepairChecksRoots(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	root := func(size uint64) merkle.Hash { return ledgertest.RootAt(t, n.replica.Ledger, size) }
	other := merkle.Hash{1}
	for _, tt := range []struct {
		name string
		last signer.Entry
		base manifest
		note note.Checkpoint
		want error
	}{
		{"nothing to compare", signer.Entry{}, manifest{}, note.Checkpoint{}, nil},
		{"all of it", signer.Entry{Size: size, Root: root(size)}, manifest{Size: 3, Root: root(3)}, note.Checkpoint{Size: 2, Root: root(2)}, nil},
		{"a note beyond it", signer.Entry{}, manifest{}, note.Checkpoint{Size: size + 1, Root: other}, nil},
		{"more was signed", signer.Entry{Size: size + 1, Root: other}, manifest{}, note.Checkpoint{}, ErrIrreparable},
		{"the snapshot has more", signer.Entry{}, manifest{Size: size + 1, Root: other}, note.Checkpoint{}, ErrIrreparable},
		{"another root was signed", signer.Entry{Size: 3, Root: other}, manifest{}, note.Checkpoint{}, chain.ErrDiverged},
		{"another root in the snapshot", signer.Entry{}, manifest{Size: size, Root: other}, note.Checkpoint{}, chain.ErrDiverged},
		{"another root in the note", signer.Entry{}, manifest{}, note.Checkpoint{Size: 1, Root: other}, chain.ErrDiverged},
	} {
		r := &repairer{n: n, last: tt.last}
		if err := r.checkRoots(tt.base, note.Signed{Checkpoint: tt.note}); !errors.Is(err, tt.want) || (err == nil) != (tt.want == nil) {
			t.Errorf("%s: %v, want %v", tt.name, err, tt.want)
		}
	}
}

// TestBuildLedger checks that rebuilding from peers' leaves and raft.db recovers each
// leaf's Raft index and the last CUT that this node signed.
func TestBuildLedger(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	size := l.State.Size()
	root := l.Tree.Root()
	sealed := l.Seal("verifier/v1", l.CutRecord()) // it made no leaf yet
	entries := []*raft.Log{{Index: 1, Type: raft.LogNoop}}
	for i, leaf := range append(slices.Clone(l.Leaves[1:]), sealed) {
		entries = append(entries, &raft.Log{Index: uint64(i) + 2, Type: raft.LogCommand, Data: command(t, leaf).Data})
	}
	for _, tt := range []struct {
		name   string
		signed uint64
		want   error
	}{
		{"whole", size, nil},
		{"more was signed", size + 1, ErrIrreparable},
	} {
		n := stillWithFiles(t, l)
		must.OK(t, n.store.StoreLogs(entries))
		db := copiedLeaves(t, n.file("repair.db"), 0, l.Leaves)
		n.replica.Ledger = ledgertest.Open(t, n.file("ledger.db"), l)
		r := &repairer{n: n, done: &RepairReport{}, last: signer.Entry{Size: tt.signed, Root: root}}
		s := note.Signed{Size: size, Root: root, Note: l.Note(size)}
		if err := errors.Join(r.buildLedger(db, manifest{}, s), n.replica.Close()); !errors.Is(err, tt.want) || (err == nil) != (tt.want == nil) {
			t.Errorf("%s: %v, want %v", tt.name, err, tt.want)
		}
		if tt.want != nil {
			continue
		}
		got := ledgertest.Open(t, n.file("ledger.db"), l)
		if got.Tree.Size() != size || r.done.Leaves != size || got.Applied != size {
			t.Errorf("%d leaves, %d reported, entry %d applied; want %d of each", got.Tree.Size(), r.done.Leaves, got.Applied, size)
		}
		for _, kept := range []struct {
			bucket, key string
			want        []byte
		}{{ledger.BucketState, "cut", sealed}, {ledger.BucketState, "signed", ledger.BE64(size)}, {ledger.BucketState, "restored", restoredTo(size)}, {ledger.BucketNote, "newest", l.Note(size)}} {
			if v, err := got.ReadValue(kept.bucket, kept.key); err != nil || !bytes.Equal(v, kept.want) {
				t.Errorf("%s = %x, %v; want %x", kept.key, v, err, kept.want)
			}
		}
	}
}

// TestReplaceKeepsTheDamagedFile checks that the most recent damaged file is
// kept.
func TestReplaceKeepsTheDamagedFile(t *testing.T) {
	t.Parallel()
	n := &Node{cfg: Config{Dir: t.TempDir()}}
	r := &repairer{n: n}
	for i, content := range []string{"first", "second", "third"} {
		testkit.Write(t, n.file("new"), content)
		must.OK(t, r.replaceLedgerFile(n.file("new")))
		now, err := os.ReadFile(n.file("ledger.db"))
		before, _ := os.ReadFile(n.file("ledger.db.damaged"))
		if want := []string{"", "first", "second"}[i]; err != nil || string(now) != content || string(before) != want {
			t.Errorf("ledger.db is %q beside %q, %v; want %q beside %q", now, before, err, content, want)
		}
	}
	if err := r.replaceLedgerFile(n.file("none")); err == nil {
		t.Error("replaced by a file that is not there")
	}
}

// TestConfirmRoot checks that a manifest without a quorum needs confirmation from
// f+1 peers, and is refused if f+1 contradict it.
func TestConfirmRoot(t *testing.T) {
	t.Parallel()
	yes, no := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	for _, tt := range []struct {
		name     string
		roots    map[string][]byte
		ok       bool
		evidence bool
	}{
		{"two of three", map[string][]byte{"v2": yes, "v3": no, "v4": yes}, true, false},
		{"one, and nobody else is there", map[string][]byte{"v2": yes}, false, false},
		{"one against one", map[string][]byte{"v2": yes, "v3": no}, false, false},
		{"two say otherwise", map[string][]byte{"v2": yes, "v3": no, "v4": no}, false, true},
	} {
		n := still(t, fsmtest.New(t, fsmtest.Options{}))
		n.cfg.Peers = told{says: tt.roots}
		if err := n.confirmRoot(t.Context(), manifest{Size: 9, Root: merkle.Hash(yes)}); (err == nil) != tt.ok {
			t.Errorf("%s: %v, want it taken: %v", tt.name, err, tt.ok)
		}
		if got := exists(n.file("evidence")); got != tt.evidence {
			t.Errorf("%s: evidence %v, want %v", tt.name, got, tt.evidence)
		}
	}
}

// TestCaughtUp checks that a new verifier votes once it has all leaves but the newest 64.
func TestCaughtUp(t *testing.T) {
	t.Parallel()
	l := fsmtest.New(t, fsmtest.Options{})
	for _, want := range []uint64{1, 6} { // of 2 and 70 leaves
		for l.State.Size() < want+64 && want > 1 {
			l.Cut(20)
		}
		n := still(t, l)
		root := ledgertest.RootAt(t, n.replica.Ledger, want)
		asked := uint64(0)
		n.cfg.Peers = told{says: map[string][]byte{"v2": root[:], "v3": make([]byte, 32)}, asked: &asked}
		for id, ok := range map[string]bool{"v2": true, "v3": false, "v4": false} {
			if got := n.caughtUp(t.Context(), id); got != ok || asked != want {
				t.Errorf("of %d leaves, %s has %d: %v, want %d: %v", l.State.Size(), id, asked, got, want, ok)
			}
		}
	}
}
