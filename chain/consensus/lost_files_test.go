package consensus

import (
	"testing"
	"time"

	"statnet/chain"
	"statnet/chain/blob"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/note"
	"statnet/test/must"
)

// TestLedgerFileGone checks that every operation that cannot read or write
// ledger.db reports it, and that a node halts if it cannot write a committed
// entry.
func TestLedgerFileGone(t *testing.T) {
	t.Parallel()
	l, id := ledgertest.Asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	s := ledgertest.Verified(t, n, l.Note(size))
	older := ledgertest.Verified(t, n, l.Note(size-1))
	n.replica.Newest = s
	root := ledgertest.RootAt(t, n.replica.Ledger, size)
	must.OK(t, n.replica.DB.Close())
	for _, tt := range []struct {
		name string
		err  error
	}{
		{"Leaf", ledgertest.ErrorOf(n.Leaf(1))},
		{"Entries", ledgertest.ErrorOf(n.Entries(1, 1))},
		{"Root", ledgertest.ErrorOf(n.Root(size))},
		{"Consistency", ledgertest.ErrorOf(n.Consistency(1, size))},
		{"Ticket", ledgertest.ErrorOf(n.Ticket(id))},
		{"adopt", n.adoptNote(note.Signed{Checkpoint: note.Checkpoint{Size: size + 1}})},
		{"compareRoot", n.compareRoot(older)},
		{"holds", n.checkManifest(manifest{Size: size - 1})},
		{"checkStoredState", n.checkStoredState()},
		{"checkJournal", n.checkJournal()},
		{"loadOrSealCut", ledgertest.ErrorOf(n.loadOrSealCut(t.Context(), 1, time.Second))},
		{"named", n.forEachRetainedBlob(0, func(blob.Digest) {})},
		{"forkProof", ledgertest.ErrorOf(ledger.ForkProof(n.replica.Ledger, 1, size))},
	} {
		if tt.err == nil {
			t.Errorf("%s without the file: no error", tt.name)
		}
	}
	if es, done := n.evidenceOf(suspicion{leaf: l.Leaves[1], old: 1}, s); es != nil || !done {
		t.Errorf("evidence without the leaf that it is about: %v, %v", es, done)
	}
	if err := n.haltDiverged(chain.ErrDiverged); err == nil || n.replica.Halted == nil {
		t.Errorf("diverged, and could not write it down: %v, halted %v", err, n.replica.Halted)
	}

	n.replica.Halted = nil
	if err := n.applyNext(command(t, l.Seal("gateway/gw-2", l.AnswerRecord(id, "gateway/gw-2")))); err == nil || n.replica.Halted == nil {
		t.Errorf("a command that could not be written: %v, halted %v; want the node stopped", err, n.replica.Halted)
	}
	if now, err := n.replica.Root(size); err == nil && now == root {
		t.Error("the file is not gone")
	}
}

// TestRaftFileGone does the same for raft.db.
func TestRaftFileGone(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := stillWithFiles(t, l)
	if got := n.term(); got != 0 {
		t.Errorf("term %d at the first start, want 0", got)
	}
	must.OK(t, n.store.SetUint64([]byte("CurrentTerm"), 7))
	if got := n.term(); got != 7 {
		t.Errorf("term %d, want 7", got)
	}
	must.OK(t, n.store.Close())
	r := &repairer{n: n}
	_, base := r.baseManifest()
	for name, err := range map[string]error{
		"bootstrap": n.bootstrap(), "checkRaftLog": n.checkRaftLog(),
		"base of a repair": base,
	} {
		if err == nil {
			t.Errorf("%s without the file: no error", name)
		}
	}
}
