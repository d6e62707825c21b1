package contributor

import (
	"path/filepath"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/crypto/zk"
	"statnet/crypto/zk/ceremony"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

// TestTheLedgerChoosesTheCircuits begins automatic ceremonies with the real circuits.
func TestTheLedgerChoosesTheCircuits(t *testing.T) {
	level.SkipIfQuick(t) // compiles the circuits of two proof systems
	full, err := ceremony.Full()
	must.OK(t, err)
	for protocol, system := range map[int]string{7: zk.System2, 8: zk.System3} {
		t.Run(filepath.Base(system), func(t *testing.T) {
			w := newContributorGroupAt(t, protocol)
			w.set = full
			w.start(v1)
			w.awaitProgress("unreachable")
			must.Equal(t, w.transcript().Head.IsCurrent(ceremony.Pinned(system)), true)
		})
	}
}

// TestACeremonyOutlastsTheUpgrade restarts all nodes under version 8, before the keys of /2 are active.
func TestACeremonyOutlastsTheUpgrade(t *testing.T) {
	w := newContributorGroupAt(t, 7)
	w.set = olderSetting(t, zk.System2)
	w.history.Store(uint32(wire.HistoryUnknown))
	w.start(s1, v2, v1)
	w.awaitProgress("has yet to report")
	w.ledger.Change(func(l *fsmtest.Ledger) {
		l.Must(op1, l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
	})
	w.restart(v1, s1, v2)
	w.history.Store(uint32(wire.HistoryProvable))
	testkit.Eventually(t, "proofs", w.hasProofs)
	w.ledger.View(func(s *fsm.State) { must.Equal(t, s.ProofSystem(), zk.System2) })
}
