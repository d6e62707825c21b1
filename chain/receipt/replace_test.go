package receipt_test

import (
	"fmt"
	"testing"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestReceiptsAcrossReplacedServers checks that a receipt verifies, including its key and its sum,
// whether it was collected before or after a later server replacement.
func TestReceiptsAcrossReplacedServers(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		t.Run(fmt.Sprint("proofs ", proofs), func(t *testing.T) {
			before := newReal(t, proofs)
			reverify(t, before)
			l := before.Ledger
			l.ReplaceServer("server/s1", "server/s4")
			world := fsmtest.NewReal(l)
			key := orFatal(world.HE.NewQuerierKey(2))(t)
			ask := l.QueryRecord()
			ask.QuerierKey = world.Put(key.Public().Blob())
			id := l.Ask(ask)
			size := world.Play(id, key.Public(), func(string) []uint16 { return []uint16{1} })
			after := &provenFixture{ended(l, id, world.Blobs[l.Query(id).ListDigest()], size), world.HE, world.Blobs}
			reverify(t, after)

			l.ReplaceServer("server/s4", "server/s5")
			size = l.Cut(20)
			for server, f := range map[string]*provenFixture{"server/s1": before, "server/s4": after} {
				f.receipt = orFatal(f.collect(l.Note(size), l.LeafAt, f.prove, l.State.Basis()...))(t)
				if got := reverify(t, f).Query.Servers[0]; got != server {
					t.Errorf("the first server is %s, want %s", got, server)
				}
			}
		})
	}
}

func reverify(t *testing.T, f *provenFixture) *receipt.Report {
	t.Helper()
	rep := orFatal(receipt.Check(f.receipt, f.policy))(t)
	must.OK(t, f.receipt.AddBlobs(rep, func(d record.Hash) ([]byte, error) { return f.blobs[d], nil }))
	must.OK(t, f.receipt.Reverify(rep, f.he, receipt.OnlyKeys(&checkerDouble{manifest: f.State.Manifest()})))
	return rep
}
