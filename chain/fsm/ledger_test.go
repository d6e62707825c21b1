package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

const (
	gw1 = "gateway/gw-1"
	gw2 = "gateway/gw-2"
	gw3 = "gateway/gw-3"
)

// newLedger is a ledger with a key, and without proofs.
func newLedger(t testing.TB) *fsmtest.Ledger {
	t.Helper()
	return ledgerOf(t, fsmtest.Options{})
}

// withProofs is a ledger with proofs and a key, and without any SAMPLE.
func withProofs(t testing.TB) *fsmtest.Ledger {
	t.Helper()
	return fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
}

// ledgerOf is a ledger with a key and, with proofs, an accepted SAMPLE of every gateway before
// and inside the hour that QueryRecord asks about.
func ledgerOf(t testing.TB, o fsmtest.Options) *fsmtest.Ledger {
	t.Helper()
	l := fsmtest.Keyed(t, o)
	if o.Proofs {
		last := l.LastEpoch()
		l.Sample(last-12, last-6, last)
		l.Cut(1000)
	}
	return l
}

// step applies a leaf at its index.
func step(s *fsm.State, index uint64, leaf []byte) error {
	cmd, err := record.Command(leaf)
	if err == nil {
		_, err = s.Step(index, cmd)
	}
	return err
}

// code returns the code of a refusal, or "" for any other error.
func code(err error) fsm.Code {
	if r, ok := fsm.AsRefusal(err); ok {
		return r.Code
	}
	return ""
}

// refused posts p and wants it refused with code and nothing changed.
func refused(t *testing.T, l *fsmtest.Ledger, path string, p record.Payload, code fsm.Code, rule string) {
	t.Helper()
	refusedLeaf(t, l, l.Seal(path, p), code, rule)
}

func refusedLeaf(t *testing.T, l *fsmtest.Ledger, leaf []byte, code fsm.Code, rule string) {
	t.Helper()
	before, size := l.State.Digest(), l.State.Size()
	_, err := l.Apply(leaf)
	r, ok := fsm.AsRefusal(err)
	if !ok || r.Code != code || r.Rule != rule {
		t.Errorf("got %v, want refusal %s %s", err, code, rule)
	}
	if l.State.Digest() != before || l.State.Size() != size {
		t.Errorf("refused command changed the state")
	}
}

// reserved returns the number of decryptions made or reserved under the current key.
func reserved(l *fsmtest.Ledger) uint64 {
	key, _ := l.State.CurrentKey()
	return key.Reserved
}
