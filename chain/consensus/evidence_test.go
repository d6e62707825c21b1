package consensus

import (
	"context"
	"errors"
	"testing"

	"statnet/chain/internal/ledgertest"
	"statnet/chain/merkle"
	"statnet/chain/record"
)

// TestTwoNotesOfOneKey checks that a verifier's cosignatures on another tree
// and, later, on the local one form evidence of kind 2. The node holds the
// first until it has the second.
func TestTwoNotesOfOneKey(t *testing.T) {
	t.Parallel()
	for _, late := range []bool{false, true} { // of a size still to come
		l, _ := ledgertest.Asking(t, 1)
		n := still(t, l)
		size := l.State.Size()
		if late {
			size++
		}
		if err := n.AcceptNote(t.Context(), ledgertest.NoteBy(n.replica.Origin, size, merkle.Hash{7}, "v2").Note); (err == nil) != late {
			t.Errorf("a line under another tree of %d leaves: %v", size, err)
		}
		l.Cut(20)
		n.replica.Ledger = ledgertest.Stored(t, l)
		if err := n.compareEarlyLines(); err != nil || len(n.suspects) != 1 {
			t.Errorf("%v, %d suspicions; want one", err, len(n.suspects))
		}
		over, cancel := context.WithCancel(t.Context())
		cancel()
		if es, err := n.NextEvidence(over); !errors.Is(err, context.Canceled) {
			t.Errorf("evidence before v2 has signed the ledger's own: %v, %v", es, err)
		}
		n.replica.Newest = ledgertest.Verified(t, n, l.Note(l.State.Size()))
		es, err := n.NextEvidence(t.Context())
		if err != nil || len(es) != 1 || es[0].Accused != "verifier/v2" || es[0].Kind > record.EvidenceInconsistent || l.State.CheckEvidence(es[0]) != nil {
			t.Errorf("evidence %v, %v, want one piece against verifier/v2 that holds", es, err)
		}
	}
}

// TestEvidenceOf checks which of the ledger's notes prove that a verifier
// signed a forged one.
func TestEvidenceOf(t *testing.T) {
	t.Parallel()
	l, _ := ledgertest.Asking(t, 1)
	n := still(t, l)
	size := l.State.Size()
	s := suspicion{note: ledgertest.NoteBy(n.replica.Origin, size-1, merkle.Hash{7}, "v2")}
	for _, tt := range []struct {
		name   string
		newest []byte
		kind   uint8 // 0: none yet
	}{
		{"of its size", l.Note(size - 1), record.EvidenceTwoRoots},
		{"a larger one", l.Note(size), record.EvidenceInconsistent},
		{"a smaller one", l.Note(size - 2), 0},
		{"without v2", l.Note(size, "verifier/v1", "verifier/v3", "verifier/v4"), 0},
	} {
		es, done := n.evidenceOf(s, ledgertest.Verified(t, n, tt.newest))
		if done != (tt.kind != 0) || len(es) > 1 || done != (len(es) == 1) {
			t.Errorf("%s: %d pieces of evidence, done %t", tt.name, len(es), done)
			continue
		}
		if done && (es[0].Kind != tt.kind || es[0].Accused != "verifier/v2" || l.State.CheckEvidence(es[0]) != nil) {
			t.Errorf("%s: kind %d against %s, %v; want kind %d against verifier/v2", tt.name, es[0].Kind, es[0].Accused, l.State.CheckEvidence(es[0]), tt.kind)
		}
	}
}
