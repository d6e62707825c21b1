package consensus

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// lineOf returns a verifier's cosignature on an arbitrary checkpoint.
func lineOf(n *Node, id string, size uint64, root byte) heldLine {
	s := ledgertest.NoteBy(n.replica.Origin, size, merkle.Hash{root}, id)
	return heldLine{cp: s.Checkpoint, line: s.Lines[0]}
}

// TestHoldLine checks that each verifier's cosignatures on its six largest
// checkpoints are held, so that a Byzantine one displaces only its own.
func TestHoldLine(t *testing.T) {
	t.Parallel()
	n := still(t, fsmtest.New(t, fsmtest.Options{}))
	n.holdLine("v2", lineOf(n, "v2", 4, 0))
	for size := range uint64(20) {
		n.holdLine("v3", lineOf(n, "v3", size, 0))
		n.holdLine("v3", lineOf(n, "v3", size, 0)) // the same again
	}
	n.holdLine("v3", lineOf(n, "v3", 14, 1)) // no larger than the smallest that is kept
	n.holdLine("v3", lineOf(n, "v3", 13, 0))
	var sizes []uint64
	for _, h := range n.lines["v3"] {
		if h.cp.Root != (merkle.Hash{}) {
			t.Errorf("a line of size %d took the place of another", h.cp.Size)
		}
		sizes = append(sizes, h.cp.Size)
	}
	slices.Sort(sizes)
	if want := []uint64{14, 15, 16, 17, 18, 19}; !slices.Equal(sizes, want) || len(n.lines["v2"]) != 1 {
		t.Errorf("kept %v of v3 and %d of v2, want %v and 1", sizes, len(n.lines["v2"]), want)
	}
	n.holdLine("v2", lineOf(n, "v2", 19, 0))
	if s := n.joinLines(lineOf(n, "v2", 19, 0).cp); !slices.Equal(s.Signers, []string{"v2", "v3"}) {
		t.Errorf("signers of size 19 = %v, want v2 and v3", s.Signers)
	}
}

// TestNoteToPush checks that a peer gets each new cosignature once, the newest
// again while it lacks a quorum, and the quorum-cosigned note if it is known to
// lack it.
func TestNoteToPush(t *testing.T) {
	t.Parallel()
	n := still(t, fsmtest.New(t, fsmtest.Options{}))
	none, five, six := note.Checkpoint{}, lineOf(n, "v1", 5, 0), lineOf(n, "v1", 6, 0)
	n.holdLine("v1", five)
	n.holdLine("v1", six)
	newest := func(size uint64) note.Signed {
		return note.Signed{Size: size, Note: []byte("newest")}
	}
	for _, tt := range []struct {
		name     string
		mine     note.Checkpoint
		newest   uint64
		sent     note.Checkpoint
		again    bool
		outdated bool
		want     string // beginning of the note
		now      note.Checkpoint
	}{
		{"nothing signed yet", none, 0, none, true, false, "", none},
		{"a new line", six.cp, 5, five.cp, false, false, string(six.cp.Text()), six.cp},
		{"the same line", six.cp, 5, six.cp, false, false, "", six.cp},
		{"the same line, still without its quorum", six.cp, 5, six.cp, true, false, string(six.cp.Text()), six.cp},
		{"the same line, with its quorum", six.cp, 6, six.cp, true, false, "", six.cp},
		{"a peer that lacks the note", six.cp, 6, five.cp, false, true, "newest", five.cp},
		{"a peer that lacks what is not there", six.cp, 0, six.cp, false, true, "", six.cp},
	} {
		n.ownNewest, n.replica.Newest = tt.mine, newest(tt.newest)
		n.outdated = map[string]bool{"v2": tt.outdated}
		data, now := n.noteToPush("v2", tt.sent, tt.again)
		if !strings.HasPrefix(string(data), tt.want) || (data == nil) != (tt.want == "") || now != tt.now {
			t.Errorf("%s: %q, sent up to %d; want %q, %d", tt.name, data, now.Size, tt.want, tt.now.Size)
		}
		if tt.newest > 0 && n.outdated["v2"] {
			t.Errorf("%s: the note would be sent again and again", tt.name)
		}
	}
}

// TestTakeSignJobs checks that after an outage the newest checkpoints and all
// handover checkpoints are signed.
func TestTakeSignJobs(t *testing.T) {
	t.Parallel()
	n := still(t, fsmtest.New(t, fsmtest.Options{}))
	second := n.replica.Genesis[0]
	second.From = 2
	n.replica.State = fsm.New(n.cfg.Cluster) // an empty one: the lists below stand in
	n.replica.Genesis = append(n.replica.Genesis, second)
	for size := range uint64(9) {
		n.toSign = append(n.toSign, signJob{size: size + 1})
	}
	var sizes []uint64
	for _, job := range n.takeSignJobs() {
		sizes = append(sizes, job.size)
	}
	if want := []uint64{2, 6, 7, 8, 9}; !slices.Equal(sizes, want) {
		t.Errorf("to sign: sizes %v, want %v", sizes, want)
	}
	if again := n.takeSignJobs(); again != nil {
		t.Errorf("taken twice: %v", again)
	}
}

// TestAdoptNote checks that the newest note only grows, in size or in cosignatures,
// and is stored.
func TestAdoptNote(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	for _, tt := range []struct {
		name        string
		size        uint64
		by          []string
		lines       int // of the newest afterwards
		now, onDisk uint64
		linesOnDisk int
		wakes       bool
	}{
		{"the first", size - 1, l.Verifiers[:3], 3, size - 1, size - 1, 3, true},
		{"a line more", size - 1, l.Verifiers, 4, size - 1, size - 1, 3, false},
		{"a line less", size - 1, l.Verifiers[1:], 4, size - 1, size - 1, 3, false},
		{"a smaller one", size - 2, l.Verifiers, 4, size - 1, size - 1, 3, false},
		{"a larger one", size, l.Verifiers[:3], 3, size, size, 3, true},
	} {
		next := n.replica.Changed.Next()
		must.OK(t, n.adoptNote(ledgertest.Verified(t, n, l.Note(tt.size, tt.by...))))
		woken := n.replica.Changed.Next() != next
		data, err := n.replica.ReadValue(ledger.BucketNote, "newest")
		must.OK(t, err)
		stored, err := n.replica.PolicyAt(0).Verify(data)
		if err != nil || stored.Size != tt.onDisk || len(stored.Lines) != tt.linesOnDisk {
			t.Errorf("%s: stored size %d with %d lines, %v; want %d, %d", tt.name, stored.Size, len(stored.Lines), err, tt.onDisk, tt.linesOnDisk)
		}
		if n.replica.Newest.Size != tt.now || len(n.replica.Newest.Lines) != tt.lines || woken != tt.wakes {
			t.Errorf("%s: newest is %d with %d lines, woken %v; want %d, %d, %v", tt.name, n.replica.Newest.Size, len(n.replica.Newest.Lines), woken, tt.now, tt.lines, tt.wakes)
		}
	}
}

// TestOnlyReadersGetANoteBeforeItIsStored blocks the writer of ledger.db while a note is adopted.
func TestOnlyReadersGetANoteBeforeItIsStored(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	s := ledgertest.Verified(t, n, l.Note(l.State.Size()))
	adopted := make(chan error, 1)
	must.OK(t, n.replica.DB.Update(func(*bolt.Tx) error {
		go func() { adopted <- n.adoptNote(s) }()
		size, err := n.Wait(testkit.Within(t, testkit.Patience), s.Size-1)
		must.OK(t, err)
		must.Equal(t, size, s.Size)
		must.Equal(t, n.Checkpoint(), s.Note)
		must.Equal(t, n.replica.NewestNote().Size, 0)
		return nil
	}))
	must.OK(t, <-adopted)
	must.Equal(t, n.replica.NewestNote().Size, s.Size)
}

// TestCompleteNotes checks that held cosignatures count once they form a quorum
// over local leaves and add to the newest note.
func TestCompleteNotes(t *testing.T) {
	t.Parallel()
	n := still(t, fsmtest.New(t, fsmtest.Options{})) // GENESIS and a CUT
	for _, id := range []string{"v1", "v2", "v3"} {
		n.holdLine(id, lineOf(n, id, 1, 0))
		n.holdLine(id, lineOf(n, id, 2, 0))
		n.holdLine(id, lineOf(n, id, 3, 0)) // more leaves than there are
	}
	n.holdLine("v1", lineOf(n, "v1", 2, 1)) // one signature under another root
	sizes := func() (out []uint64) {
		for _, s := range n.completeNotes() {
			out = append(out, s.Size)
		}
		return out
	}
	if got, want := sizes(), []uint64{1, 2}; !slices.Equal(got, want) {
		t.Errorf("candidates of sizes %v, want %v", got, want)
	}
	n.replica.Newest = n.joinLines(lineOf(n, "v1", 2, 0).cp)
	if got := sizes(); got != nil {
		t.Errorf("candidates of sizes %v beside the same note, want none", got)
	}
	n.holdLine("v4", lineOf(n, "v4", 2, 0))
	if got, want := sizes(), []uint64{2}; !slices.Equal(got, want) {
		t.Errorf("candidates of sizes %v after a fourth line, want %v", got, want)
	}
}

// TestWriteConflictingNote checks that both sides of a contradiction are saved for the
// operator, in at most 64 files.
func TestWriteConflictingNote(t *testing.T) {
	t.Parallel()
	n := still(t, fsmtest.New(t, fsmtest.Options{}))
	for i := range byte(70) {
		n.writeConflictingNote(ledgertest.NoteBy(n.replica.Origin, 2, merkle.Hash{i + 1}, "v2"), merkle.Hash{0xff})
	}
	files, err := filepath.Glob(n.file("evidence/note-2-*.txt"))
	if err != nil || len(files) != chain.MaxEvidenceFiles {
		t.Fatalf("%d files, %v; want %d", len(files), err, chain.MaxEvidenceFiles)
	}
	h := lineOf(n, "v2", 2, 1)
	data, err := os.ReadFile(n.file(fmt.Sprintf("evidence/note-2-%x.txt", h.cp.Root[:8])))
	own := note.Checkpoint{Origin: n.replica.Origin, Size: 2, Root: merkle.Hash{0xff}}
	if err != nil || !bytes.Contains(data, []byte(h.line.String())) || !bytes.Contains(data, own.Text()) {
		t.Errorf("%v; the file says %q, want v2's line and the own checkpoint", err, data)
	}
}

// TestAwaitsHandover checks that no verifier signs beyond a roster change until the
// checkpoint at From has both quorums.
func TestAwaitsHandover(t *testing.T) {
	n := &Node{replica: ledger.Replica{Genesis: []fsm.Roster{{}, {From: 10}}}}
	for _, tt := range []struct {
		cosigned, size uint64
		want           bool
	}{{5, 9, false}, {5, 10, false}, {5, 11, true}, {9, 11, true}, {10, 11, false}} {
		n.replica.Newest.Size = tt.cosigned
		if got := n.awaitsHandover(tt.size); got != tt.want {
			t.Errorf("size %d, cosigned %d: %v, want %v", tt.size, tt.cosigned, got, tt.want)
		}
	}
}
