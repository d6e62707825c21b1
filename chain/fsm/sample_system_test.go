package fsm_test

import (
	"bytes"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

func TestASampleOfOlderKeysNeedsAnEpochBeforeAllFrom(t *testing.T) {
	const gateway = "gateway/gw-1"
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, Protocol: 7})
	l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: bytes.Repeat([]byte{3}, 32), System: record.ProofAllIntervals}))
	first := l.State.AllFrom() / record.WindowGrain
	l.Cut(15 * 60 * 1000)
	for _, tt := range []struct {
		epoch  uint64
		system string
		want   bool
	}{
		{first - 1, record.ProofRhythm, true},
		{first - 1, record.ProofAllIntervals, true},
		{first - 1, record.ProofNone, false},
		{first, record.ProofRhythm, false},
		{first, record.ProofAllIntervals, true},
	} {
		s := l.SampleRecord(gateway, tt.epoch)
		s.ProofSystem = tt.system
		_, err := l.Show(gateway, s)
		if got := err == nil; got != tt.want {
			t.Errorf("epoch %d of %s, all intervals from %d: %v; want accepted %t", tt.epoch, tt.system, first, err, tt.want)
		}
	}
}
