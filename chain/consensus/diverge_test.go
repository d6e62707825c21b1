package consensus

import (
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/raftstore"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestShortRaftLog checks that a log that lost applied entries is detected
// before Raft starts, and that the next start finds the divergence mark.
func TestShortRaftLog(t *testing.T) {
	t.Parallel()
	h := used(t)
	dir := testkit.Copy(t, h.path("v1"))
	s, err := raftstore.Open(filepath.Join(dir, "raft.db"))
	must.OK(t, err)
	last, err := s.LastIndex()
	must.OK(t, errors.Join(err, s.DeleteRange(last-5, last), s.Close()))
	var marks []string
	for range 3 {
		st, err := h.openIn("v1", dir)
		if err != nil || st.Diverged == "" {
			t.Errorf("opened as %+v, %v, want diverged", st, err)
		}
		mark, err := ReadDivergence(dir)
		must.OK(t, err)
		must.Contains(t, mark, "raft's log ends")
		marks = append(marks, mark)
	}
	must.Equal(t, marks[2], marks[0])
}

func TestOnlyADivergenceIsReadAsOne(t *testing.T) {
	for mark, want := range map[string]string{"": "ledger diverged", "ledger diverged: why\n": "ledger diverged: why\n", errApproved.Error() + "\n": ""} {
		dir := t.TempDir()
		testkit.Write(t, filepath.Join(dir, divergedFile), mark)
		got, err := ReadDivergence(dir)
		must.OK(t, err)
		must.Equal(t, got, want)
	}
}

// reopened is the verifier of used, opened again, without raft.
func reopened(t *testing.T) (*harness, *Node) {
	t.Helper()
	h := used(t)
	return h, h.open("v1")
}

// TestAppliedOnce checks that an entry that Raft replays changes nothing and is
// not acknowledged.
func TestAppliedOnce(t *testing.T) {
	t.Parallel()
	h, n := reopened(t)
	m := (*raftFSM)(n)
	l := command(t, h.audit("gateway/gw-2", 1))
	must.OK(t, n.applyNext(l))
	before := n.Status()
	other := command(t, h.audit("gateway/gw-2", 2))
	other.Index = l.Index
	for _, again := range []*raft.Log{l, other} {
		if a := m.Apply(again).(applyResult); !errors.Is(a.err, chain.ErrUnavailable) || n.Status() != before {
			t.Errorf("entry %d again: %v, %+v; want ErrUnavailable, %+v", l.Index, a.err, n.Status(), before)
		}
	}
}

// TestHaltedNodeDoesNotSign covers checkpoints that were already queued when
// the node halted.
func TestHaltedNodeDoesNotSign(t *testing.T) {
	t.Parallel()
	h, n := reopened(t)
	for day, halted := range []bool{false, true} {
		before := n.Status()
		must.OK(t, n.applyNext(command(t, h.audit("gateway/gw-2", uint64(day)))))
		if halted {
			n.halt(errDown)
		}
		if err := n.signCheckpoint(signJob{size: before.Size + 1, root: n.Status().Root}); err != nil {
			t.Error(err)
		}
		if signed := n.Status().Signed > before.Signed; signed == halted {
			t.Errorf("halted %v: signed %v", halted, signed)
		}
	}
}

// TestShortCommand checks that a malformed command of any length is refused. A
// Byzantine leader can commit one, and it reaches the state machine again after
// every restart.
func TestShortCommand(t *testing.T) {
	t.Parallel()
	_, n := reopened(t)
	size := n.Status().Size
	for _, length := range []int{0, 4, 31, 32, 33} {
		if err := n.applyNext(&raft.Log{Data: make([]byte, length)}); refusal(err) != fsm.Malformed {
			t.Errorf("a command of %d bytes: %v, want malformed", length, err)
		}
	}
	if s := n.Status(); s.Size != size || s.Halted != "" {
		t.Errorf("status %+v, want %d leaves and a node that goes on", s, size)
	}
}

// TestVotersChange checks that a node does not follow a leader that changes the
// voters without a ROSTER.
func TestVotersChange(t *testing.T) {
	t.Parallel()
	_, n := reopened(t)
	m := (*raftFSM)(n)
	same := &raft.Log{Index: n.replica.Applied + 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(n.voters())}
	m.Apply(same)
	if s := n.Status(); s.Diverged != "" {
		t.Errorf("the roster's own voters: %s", s.Diverged)
	}
	c := n.voters()
	c.Servers = append(c.Servers, raft.Server{ID: "mallory", Address: "127.0.0.1:1"})
	m.Apply(&raft.Log{Index: n.replica.Applied + 2, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(c)})
	if s := n.Status(); s.Diverged == "" {
		t.Error("a foreign voter was accepted")
	}
}

// TestContradictingQuorum shows a node a checkpoint that q verifiers signed over
// other leaves: it stops, keeps the evidence, and stays stopped.
func TestContradictingQuorum(t *testing.T) {
	t.Parallel()
	h := started(t, fsmtest.Options{}, nil)
	h.cosigned(2)
	n := h.node("v4")
	forged := func(size uint64, ids ...string) []byte {
		return ledgertest.NoteBy(n.replica.Origin, size, sha256.Sum256([]byte("other")), ids...).Note
	}
	ctx := context.Background()
	if err := n.AcceptNote(ctx, forged(2, "v1", "v2")); err == nil || n.Status().Diverged != "" {
		t.Errorf("two signers of another root: %v, status %+v; want an error and no stop", err, n.Status())
	}
	if err := n.AcceptNote(ctx, forged(2)); !errors.Is(err, note.ErrMalformed) {
		t.Errorf("note without a line: %v, want ErrMalformed", err)
	}
	if err := n.AcceptNote(ctx, []byte("garbage")); !errors.Is(err, note.ErrMalformed) {
		t.Errorf("garbage: %v, want ErrMalformed", err)
	}
	// Cosignatures that arrive one by one, for a size that the node has not
	// reached.
	for _, id := range []string{"v1", "v2", "v3"} {
		must.OK(t, n.AcceptNote(ctx, forged(5, id)))
	}
	h.writeDays("v1", 0, 5)
	h.eventually("divergence", func() bool { return n.Status().Diverged != "" })
	if files, err := os.ReadDir(n.file("evidence")); err != nil || len(files) != 2 {
		t.Errorf("%d evidence files, %v, want one a root", len(files), err)
	}
	if _, err := n.Submit(ctx, h.audit("gateway/gw-2", 1)); !errors.Is(err, chain.ErrDiverged) {
		t.Errorf("submit at a diverged node: %v, want ErrDiverged", err)
	}
	if _, err := n.Claim(ctx, 1); err == nil {
		t.Error("a diverged node signs its clock")
	}
	if _, err := n.Leaf(3); err != nil {
		t.Errorf("a diverged node serves reads: %v", err)
	}
	signed := n.Status().Signed
	h.stop("v4")
	h.start("v4")
	h.cosigned(h.write("v1", 99)+1, "v1", "v2", "v3") // three of four go on
	if s := h.node("v4").Status(); s.Diverged == "" || s.Raft != "Shutdown" || s.Signed > signed {
		t.Errorf("after a restart: %+v, want diverged, out of raft and not signing", s)
	}
}

// newSnapshot starts a snapshot that ends with the given Raft index and term.
func (n *Node) newSnapshot(t *testing.T, index, term uint64, voters raft.Configuration) raft.SnapshotSink {
	t.Helper()
	_, trans := raft.NewInmemTransport("")
	sink, err := n.snapshots.Create(1, index, term, voters, 1, trans)
	must.OK(t, err)
	return sink
}

// sendManifest writes a snapshot as raft does with one that a leader sent.
func sendManifest(m manifest, sink raft.SnapshotSink) error {
	data, err := record.EncodeStrict(m)
	if err == nil {
		_, err = sink.Write(data)
	}
	return errors.Join(err, sink.Close())
}

func TestRefusedSnapshots(t *testing.T) {
	t.Parallel()
	_, n := reopened(t)
	if _, err := (*raftFSM)(n).Snapshot(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		t.Errorf("snapshot before raft has replayed its log: %v, want none", err)
	}
	n.raftApplied = n.replica.Applied
	snap, err := (*raftFSM)(n).Snapshot()
	must.OK(t, err)
	good := snap.(manifest)
	tests := []struct {
		name string
		edit func(*manifest)
		ok   bool
	}{
		{"other root", func(m *manifest) { m.Root[0] ^= 1 }, false},
		{"more leaves", func(m *manifest) { m.Size++ }, false},
		{"fewer leaves at a later entry", func(m *manifest) { m.Applied++; m.Size-- }, false},
		{"an entry after the snapshot's", func(m *manifest) { m.Applied += 6 }, false},
		// This case comes last, because a stored snapshot could make the others fail for another reason.
		{"own", func(*manifest) {}, true},
	}
	for _, tt := range tests {
		m := good
		tt.edit(&m)
		sink := n.newSnapshot(t, good.Applied+5, 2, n.voters())
		if err := sendManifest(m, sink); (err == nil) != tt.ok {
			t.Errorf("%s: %v, want accepted %v", tt.name, err, tt.ok)
		}
	}
	sink := n.newSnapshot(t, good.Applied+5, 2, n.voters())
	if _, err := sink.Write(make([]byte, maxManifest+1)); err == nil {
		t.Error("a snapshot over the limit was written")
	}
	must.OK(t, sink.Cancel())
	c := n.voters()
	c.Servers = append(c.Servers, raft.Server{ID: "mallory", Address: "127.0.0.1:1"})
	sink = n.newSnapshot(t, good.Applied, 2, c)
	if err := sendManifest(good, sink); err == nil {
		t.Error("a snapshot that changes the voters was accepted")
	}
	old := n.newSnapshot(t, good.Applied-1, 2, n.voters())
	back := good
	back.Applied, back.Size, back.Root = 0, 0, merkle.Empty()
	if err := sendManifest(back, old); err == nil {
		t.Error("a snapshot older than what was applied was accepted")
	}
	n.store.Applied(good.Applied + 7) // a batch, while raft takes a snapshot
	for _, tt := range []struct {
		index uint64
		want  error
	}{{good.Applied + 6, nil}, {good.Applied, errOlder}} {
		own := n.newSnapshot(t, tt.index, 2, n.voters())
		if err := good.Persist(own); !errors.Is(err, tt.want) {
			t.Errorf("own snapshot at entry %d, applied %d, newest snapshot at %d: %v, want %v", tt.index, good.Applied+7, good.Applied+5, err, tt.want)
		}
	}
	if list, err := n.snapshots.List(); err != nil || len(list) != 2 {
		t.Errorf("%d snapshots kept, %v, want the two good ones", len(list), err)
	}
}
