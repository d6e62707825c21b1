package chain

import (
	"testing"
	"time"

	"statnet/chain/blob"
	"statnet/chain/note"
	"statnet/test/must"
)

// TestLedgerFileGone checks that every operation that cannot read or write
// ledger.db reports it, and that a node halts if it cannot write a committed
// entry.
func TestLedgerFileGone(t *testing.T) {
	t.Parallel()
	l, id := asking(t, 1)
	n := still(t, l)
	size, query := l.State.Size(), l.Query(id)
	s := n.verified(t, l.Note(size))
	older := n.verified(t, l.Note(size-1))
	n.newest = s
	ticket := marshalled(t, ticketOf(t, l, query.Leaf, size))
	f := &Follower{cfg: FollowerConfig{Cluster: l.Cluster}, log: n.log, replica: replica{origin: n.origin, genesis: n.genesis, ledger: n.ledger, newest: s}}
	root := rootAt(t, n.ledger, size)
	must.OK(t, n.ledger.db.Close())
	for _, tt := range []struct {
		name string
		err  error
	}{
		{"Leaf", second(n.Leaf(1))},
		{"Entries", second(n.Entries(1, 1))},
		{"Root", second(n.Root(size))},
		{"Consistency", second(n.Consistency(1, size))},
		{"Ticket", second(n.Ticket(id))},
		{"adopt", n.adoptNote(note.Signed{Checkpoint: note.Checkpoint{Size: size + 1}})},
		{"compareRoot", n.compareRoot(older)},
		{"holds", n.checkManifest(manifest{Size: size - 1})},
		{"checkStoredState", n.checkStoredState()},
		{"checkJournal", n.checkJournal()},
		{"loadOrSealCut", second(n.loadOrSealCut(t.Context(), 1, time.Second))},
		{"named", n.forEachRetainedBlob(0, func(blob.Digest) {})},
		{"forkProof", second(forkProof(n.ledger, 1, size))},
		{"a copy's leaf", second(f.Leaf(1))},
		{"a copy's proof", second(f.Proof(1, size))},
		{"a copy's comparison of a note", f.checkCoveredNote(older, size)},
		{"a copy's check of a note", f.CheckNote(l.Note(size - 1))},
		{"a copy's stored note", f.loadNote()},
		{"a copy's new leaves", f.appendLeaves([][]byte{l.Seal("gateway/gw-1", l.AnswerRecord(id, "gateway/gw-1"))}, s)},
		{"a copy's check of a ticket", func() error { _, _, err := f.CheckTicket(t.Context(), ticket, n.cfg.Now()); return err }()},
	} {
		if tt.err == nil {
			t.Errorf("%s without the file: no error", tt.name)
		}
	}
	if es, done := n.evidenceOf(suspicion{leaf: l.Leaves[1], old: 1}, s); es != nil || !done {
		t.Errorf("evidence without the leaf that it is about: %v, %v", es, done)
	}
	if err := n.haltDiverged(ErrDiverged); err == nil || n.halted == nil {
		t.Errorf("diverged, and could not write it down: %v, halted %v", err, n.halted)
	}

	n.halted = nil
	if err := n.applyNext(command(t, l.Seal("gateway/gw-2", l.AnswerRecord(id, "gateway/gw-2")))); err == nil || n.halted == nil {
		t.Errorf("a command that could not be written: %v, halted %v; want the node stopped", err, n.halted)
	}
	if now, err := n.ledger.root(size); err == nil && now == root {
		t.Error("the file is not gone")
	}
}

// TestRaftFileGone does the same for raft.db.
func TestRaftFileGone(t *testing.T) {
	t.Parallel()
	l, _ := asking(t, 1)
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
