package verifier

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

// TestAServedLedgerWaitsForEveryNode takes a ledger from version 7 to 8. Queries are answered
// meanwhile, and one verifier that still awaits a node holds the upgrade back.
func TestAServedLedgerWaitsForEveryNode(t *testing.T) {
	inMixed(t, fsmtest.Options{Protocol: fsm.OldestServed}, func(t *testing.T, x *mixed) {
		const waits = "rules 8 begin when every node is updated"
		v1, v3 := x.members[0], x.members[2]
		x.callAll(fsm.Version, x.services()...)
		time.Sleep(reconnectTime)
		x.expectProtocol(7)
		x.expectStatus("ok", "rules 8 begin when all 4 verifiers know them; too old: v4")

		x.callAll(7, gw1)
		x.install(x.members[3], false)
		x.call(x.members[3], fsm.Version, x.services()...)
		time.Sleep(reconnectTime)
		x.expectProtocol(7)
		x.expectStatus("ok", waits+"; too old: gw-1")
		must.Equal(t, v1.on.Load().outdatedCallers(), map[string]uint64{})
		must.OK(t, v1.on.Load().checkSignable(t.Context(), record.TallyBody{}))

		x.call(v3, 7, "querier/dr-a")
		x.callAll(fsm.Version, gw1)
		x.expectProtocol(7)
		x.expectStatus("ok", "rules 8 begin when all 4 verifiers know them")

		x.install(v3, false)
		x.call(v3, fsm.Version, x.services()...)
		time.Sleep(reconnectTime)
		x.expectProtocol(7)
		must.Equal(t, v3.on.Load().upgradeProgress(), waits+"; too old: dr-a")

		x.call(v3, fsm.Version, "querier/dr-a")
		x.expectProtocol(8)
		x.expectStatus("ok", "")
		_, err := os.Stat(filepath.Join(v3.on.Load().Dir, olderCallsFile))
		must.Is(t, err, os.ErrNotExist)
	})
}

// TestARestartedVerifierListensFirst checks that a running watch with an operator's id has time to
// call again before the upgrade.
func TestARestartedVerifierListensFirst(t *testing.T) {
	inMixed(t, fsmtest.Options{Protocol: fsm.OldestServed}, func(t *testing.T, x *mixed) {
		time.Sleep(reconnectTime)
		x.install(x.members[3], false)
		x.callAll(fsm.Version, x.services()...)
		time.Sleep(reconnectTime - time.Second)
		x.call(x.members[3], 7, "operator/op-1")
		x.expectProtocol(7)
	})
}

// TestNoVerifierSkipsTheServedVersion checks that a proposal cannot avoid the wait by coming early.
func TestNoVerifierSkipsTheServedVersion(t *testing.T) {
	b := newVerifierOf(t, fsmtest.Options{Protocol: fsm.OldestServed - 1})
	body := record.RosterBody{Seq: 1, Kind: record.RosterProtocol, Rules: fsm.Version}
	_, err := b.approveRecord(t.Context(), "v2", record.TypeRoster, orFatal(record.EncodeStrict(body))(t))
	must.Equal(t, wire.Code(err), wire.CodeStale)
}
