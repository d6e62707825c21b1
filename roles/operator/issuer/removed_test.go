package issuer

import (
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/wire"
)

func TestOnlyTheKeyOfARemovedNodeIsRefused(t *testing.T) {
	const path = "querier/dr-a"
	l := fsmtest.New(t, fsmtest.Options{})
	old := fsmtest.Signer(path).Public()
	must.OK(t, checkNotRemoved(l.State, path, old))
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterMembers, Removed: []string{path}}))
	must.Equal(t, wire.Code(checkNotRemoved(l.State, path, old)), wire.CodeUnknownSigner)
	must.OK(t, checkNotRemoved(l.State, path, fsmtest.Signer("querier/new").Public()))
}
