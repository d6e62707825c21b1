package chain

import (
	"errors"
	"fmt"
	"testing"

	"statnet/chain/internal/ledger"
	"statnet/chain/internal/ledgertest"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestEvidenceOfAFork checks that two notes accuse every key that signed both.
// If the second is smaller, the proof comes from the reader's copy.
func TestEvidenceOfAFork(t *testing.T) {
	t.Parallel()
	a, _ := ledgertest.Asking(t, 1)
	b, _ := ledgertest.Asking(t, 2)
	size := a.State.Size()
	a.Cut(20)
	long := a.State.Size()
	f := copied(t, a)
	b.Cut(20)
	for _, tt := range []struct {
		name string
		note []byte
		want string // kind and accused
	}{
		{"equal size", b.Note(long), "1 verifier/v1, 1 verifier/v2, 1 verifier/v3, "},
		{"equal size, two in both", b.Note(long, "verifier/v2", "verifier/v3", "verifier/v4"), "1 verifier/v2, 1 verifier/v3, "},
		{"a smaller one", b.Note(size), "2 verifier/v1, 2 verifier/v2, 2 verifier/v3, "},
		{"the same ledger", a.Note(long), ""},
	} {
		var got string
		for _, e := range ledger.NewForkError(f.replica.Ledger, f.replica.NewestNote(), ledgertest.Verified(t, f, tt.note)).Evidence(f.Policy(long)) {
			got += fmt.Sprintf("%d %s, ", e.Kind, e.Accused)
			if err := a.State.CheckEvidence(e); err != nil {
				t.Errorf("%s: the evidence against %s does not hold: %v", tt.name, e.Accused, err)
			}
		}
		if got != tt.want {
			t.Errorf("%s: accused %q, want %q", tt.name, got, tt.want)
		}
	}
	b.Cut(20)
	fork := &ForkError{First: a.Note(long), Second: b.Note(b.State.Size())}
	if es := fork.Evidence(f.Policy(long)); es != nil {
		t.Errorf("a larger note, whose ledger is not known: %v, want no evidence", es)
	}
	if es := (&ForkError{First: a.Note(long), Second: []byte("junk")}).Evidence(f.Policy(long)); es != nil {
		t.Errorf("junk: %v, want no evidence", es)
	}
}

// TestTwoForksToTwoReaders has more than f verifiers equivocate and show two
// readers different ledgers, each with a quorum. Neither reader can tell until
// it sees the other's checkpoint. Then both stop, with evidence against the
// signers that the state machine accepts.
func TestTwoForksToTwoReaders(t *testing.T) {
	t.Parallel()
	a, b := ledgertest.Tallied(t, 1), ledgertest.Tallied(t, 2)
	size := a.State.Size()
	shown := b.Note(size, "verifier/v2", "verifier/v3", "verifier/v4")
	toA, toB := newScript(a), newScript(b)
	toB.Note = func([]byte) []byte { return shown }
	readerA, readerB := newTestFollower(t, a, "", toA), newTestFollower(t, b, "", toB)
	if err := errors.Join(ledgertest.Follow(t, readerA, size), ledgertest.Follow(t, readerB, size)); err != nil {
		t.Fatalf("each reader alone: %v", err)
	}
	var fork *ForkError
	if err := readerA.CheckNote(readerB.Checkpoint()); !errors.As(err, &fork) {
		t.Fatalf("the other's checkpoint: %v, want a fork", err)
	}
	if err := readerB.CheckNote(readerA.Checkpoint()); !errors.Is(err, ErrFork) {
		t.Errorf("the other way round: %v, want a fork", err)
	}
	checkLiars(t, fork, readerA, a, b)
	// The same where the other reader is behind.
	short := b.Note(size-1, "verifier/v2", "verifier/v3", "verifier/v4")
	if err := readerA.CheckNote(short); !errors.As(err, &fork) {
		t.Fatalf("the other's older checkpoint: %v, want a fork", err)
	}
	checkLiars(t, fork, readerA, a, b)
}

// checkLiars wants v2 and v3 named by evidence that the rules accept.
func checkLiars(t *testing.T, fork *ForkError, reader *Follower, a, b *fsmtest.Ledger) {
	t.Helper()
	accused := map[string]bool{}
	dir := t.TempDir()
	for _, e := range fork.Evidence(reader.Policy(reader.replica.NewestNote().Size)) {
		path, err := WriteEvidence(dir, reader.replica.Origin, e)
		must.OK(t, err)
		read, file, err := ReadEvidence(path)
		if err != nil || file.Origin != reader.replica.Origin {
			t.Fatalf("evidence read back: %+v, %v", file, err)
		}
		for _, l := range []*fsmtest.Ledger{a, b} { // true on either ledger
			if err := l.State.CheckEvidence(read); err != nil {
				t.Errorf("evidence against %s: %v", read.Accused, err)
			}
		}
		a.Must("verifier/v1", read)
		accused[read.Accused] = true
	}
	// 2q-n verifiers must have signed both, which is more than f.
	if len(accused) != 2 || !accused["verifier/v2"] || !accused["verifier/v3"] {
		t.Errorf("accused %v, want v2 and v3", accused)
	}
}
