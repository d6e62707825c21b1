package issuer

import (
	"log/slog"
	"testing"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/wire"
)

func TestTheIssuerStoresSignaturesOfTheLedgersOfficers(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{Approvals: 1})
	change := record.RosterBody{Kind: record.RosterMembers, Removed: []string{"officer/dpo-1"}, Added: []record.Member{fsmtest.Member("officer/dpo-4")}}
	l.Must("operator/op-1", l.Roster(change, "officer/dpo-2", "operator/op-1"))
	l.Cut(20)
	f, err := chain.NewFollower(chain.FollowerConfig{Genesis: l.Leaves[0], Cluster: l.Cluster, Sources: []chain.Source{l.Serve()}, Log: slog.New(slog.DiscardHandler)})
	must.OK(t, err)
	defer f.Close()
	defer testkit.Run(t, f.Run)()
	must.OK(t, f.Until(testkit.Within(t, testkit.Patience), func(s *fsm.State) bool { return s.RosterSeq() == 1 }))

	o := startOffice(t)
	must.OK(t, o.ask(o.token(t, "gateway/gw-9"), nil))
	issuer := &Issuer{node: o.node, ledger: f}
	for path, want := range map[string]bool{"officer/dpo-1": false, "officer/dpo-4": true} {
		err := issuer.Sign(t.Context(), "gateway/gw-9", wire.Approval{Path: path, Kid: make([]byte, 8), Sig: make([]byte, 64)})
		if (err == nil) != want {
			t.Errorf("a signature of %s: %v, want it stored: %t", path, err, want)
		}
	}
}
