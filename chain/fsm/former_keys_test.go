package fsm_test

import (
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestFormerKeysAreThoseThatMayHaveStoredAPatient(t *testing.T) {
	w := movedWard(t, fsmtest.Options{}) // p-0001 has moved from gw-1 to gw-2
	enrol := func(path, signer string) fsm.FormerKey {
		key, _ := w.State.Cluster().RecordKey(path)
		added := record.Member{Path: path, Key: fsmtest.Member(signer).Key}
		w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{path}, Added: []record.Member{added}}))
		return fsm.FormerKey{Gateway: path[len("gateway/"):], Key: [32]byte(key), Ended: time.UnixMilli(w.State.LedgerTime()).Truncate(time.Second).UTC()}
	}
	must.Equal(t, w.State.FormerKeysFor("p-0001"), nil)
	first, second, other := enrol(gw2, "gateway/second"), enrol(gw2, "gateway/third"), enrol(gw1, "gateway/spare")
	enrol(gw3, "gateway/elsewhere")
	must.Equal(t, w.State.FormerKeysFor("p-0001"), []fsm.FormerKey{other, first, second})

	w.Place("p-0099", "gw-2")
	must.Equal(t, w.State.FormerKeysFor("p-0099"), nil)

	third := enrol(gw2, gw2) // the first key returns
	w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1}}))
	must.Equal(t, w.State.FormerKeysFor("p-0001"), []fsm.FormerKey{second, third})
}

func TestRemovedKeysAreThoseOfGatewaysThatHaveLeft(t *testing.T) {
	w := movedWard(t, fsmtest.Options{})
	first, _ := w.State.Cluster().RecordKey(gw1)
	second := record.Member{Path: gw1, Key: fsmtest.Member("gateway/spare").Key}
	w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1}, Added: []record.Member{second}}))
	must.Equal(t, w.State.RemovedKeys(), nil)

	w.Must("operator/op-1", w.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{gw1}}))
	var keys [][32]byte
	for _, removed := range w.State.RemovedKeys() {
		must.Equal(t, removed.Gateway, "gw-1")
		keys = append(keys, removed.Key)
	}
	must.Equal(t, keys, [][32]byte{[32]byte(first), [32]byte(second.Key)})
}
