package chain

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/note"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// forkedBy returns evidence that a verifier signed two roots of one size.
func forkedBy(l *fsmtest.Ledger, id string) *record.Evidence {
	sign := func(root byte) []byte { return ledgertest.NoteBy(l.State.Origin(), 5, merkle.Hash{root}, id).Note }
	return ledger.EquivocationEvidence(record.EvidenceTwoRoots, "verifier/"+id, sign(1), sign(2))
}

// TestShownEvidence checks that a reader with evidence against v1 needs q other
// cosignatures from then on, and that its existing copy stays valid.
func TestShownEvidence(t *testing.T) {
	level.SkipIfQuick(t)
	l, id := ledgertest.Asking(t, 1)
	before := l.State.Size()
	file := copiedFile(t, l, before)
	l.Settle(id, l.Replies(id))
	src, other := newScript(l), forkedBy(l, "v2")
	other.Second = bytes.Replace(other.Second, []byte("ward"), []byte("warm"), 1) // shows nothing
	shown := FollowerConfig{File: file, Evidence: []*record.Evidence{forkedBy(l, "v1"), other}}
	f := openWith(t, l, shown, src)
	if f.replica.NewestNote().Size != before {
		t.Errorf("the copy of before ends at %d, want %d", f.replica.NewestNote().Size, before)
	}
	if err := ledgertest.FollowFor(t, f, l.State.Size(), 2*time.Second); err == nil {
		t.Error("followed a note that v1 was needed for")
	}
	must.OK(t, f.Close())
	src.Note = func([]byte) []byte { return l.Note(src.Size, "verifier/v2", "verifier/v3", "verifier/v4") }
	if err := ledgertest.Follow(t, openWith(t, l, shown, src), l.State.Size()); err != nil {
		t.Errorf("follow the others: %v", err)
	}
}

// TestLaterVerifiers checks that a verifier is followed as soon as its ROSTER
// is read, even after all those in cluster.yaml have stopped responding. One
// that has only moved is dialled at its new address and counts once.
func TestLaterVerifiers(t *testing.T) {
	l, _ := ledgertest.Asking(t, 1)
	v5 := ledgertest.Newcomer(5)
	five := append(slices.Clone(l.VerifierList()), v5)
	five[1].Address = "127.0.0.1:7902"
	from := ledgertest.ChangeVerifiers(l, 4, five)
	l.Cut(2000)

	sign := func(s *script, by ...string) { s.Note = func([]byte) []byte { return l.Note(s.Size, by...) } }
	old, later := newScript(l), newScript(l)
	old.Size = from // then it has no news any more
	sign(old, "verifier/v1", "verifier/v2", "verifier/v3", "verifier/v4")
	sign(later, "verifier/v2", "verifier/v3", "verifier/v4", "verifier/v5")
	var asked []record.GenesisVerifier
	var log testkit.Log
	f := openWith(t, l, FollowerConfig{Log: log.Logger(), Later: func(v record.GenesisVerifier) Source { asked = append(asked, v); return later }}, old)
	if err := ledgertest.Follow(t, f, l.State.Size()); err != nil {
		t.Fatalf("follow v5: %v", err)
	}
	if len(asked) != 2 || asked[0].Address != five[1].Address || asked[1].Address != v5.Address {
		t.Errorf("asked for %+v, want v2 and v5 once each", asked)
	}
	if log.Count("following a verifier added by a ROSTER") != 1 || log.Count("verifier=v5 address="+v5.Address+" source=1") != 1 {
		t.Errorf("want v5 as the one source beside cluster.yaml's:\n%s", &log)
	}
}

// TestReaderFarBehind checks that a note from unknown verifiers counts once the
// leaves up to it show that a quorum admitted them.
func TestReaderFarBehind(t *testing.T) {
	l, _ := ledgertest.Asking(t, 1)
	old := l.VerifierList()
	ledgertest.ChangeVerifiers(l, 3, []record.GenesisVerifier{old[0], old[3], ledgertest.Newcomer(5), ledgertest.Newcomer(6)})
	l.Cut(2000)
	src := newScript(l)
	src.Note = func([]byte) []byte { return l.Note(src.Size, "verifier/v4", "verifier/v5", "verifier/v6") }
	f := newTestFollower(t, l, "", src)
	size := l.State.Size()
	for _, tt := range []struct {
		name    string
		size    uint64
		note    func([]byte) []byte
		entries func([][]byte) [][]byte
		want    error // nil: any
	}{
		{"no longer than the copy", 1, func(n []byte) []byte { return n }, nil, note.ErrQuorum},
		{"a note that is none", size, func([]byte) []byte { return []byte("hello") }, nil, note.ErrMalformed},
		{"two signatures", size, func([]byte) []byte { return l.Note(size, "verifier/v4", "verifier/v5") }, nil, note.ErrQuorum},
		{"the verifiers of before", size, func([]byte) []byte { return l.Note(size, "verifier/v1", "verifier/v2", "verifier/v3") }, nil, note.ErrQuorum},
		{"no leaves", size, src.Note, func([][]byte) [][]byte { return nil }, nil},
		{"more leaves than asked for", size, src.Note, func(in [][]byte) [][]byte { return append(in, make([][]byte, ledger.MaxEntries)...) }, nil},
		{"another leaf", size, src.Note, func(in [][]byte) [][]byte { return append([][]byte{[]byte("x")}, in[1:]...) }, merkle.ErrProof},
	} {
		bad := newScript(l)
		bad.Size, bad.Note, bad.Leaves = tt.size, tt.note, tt.entries
		f := newTestFollower(t, l, "", bad)
		data, _ := bad.Checkpoint(t.Context())
		if _, err := f.verifyAcrossRosters(t.Context(), numberedSource{Source: bad}, data); err == nil || tt.want != nil && !errors.Is(err, tt.want) {
			t.Errorf("%s: %v, want an error (%v)", tt.name, err, tt.want)
		}
	}
	if err := ledgertest.Follow(t, f, size); err != nil {
		t.Errorf("follow v4, v5 and v6: %v", err)
	}
}
