package receipt_test

import (
	"fmt"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAReceiptReachesAllFrom asks for all intervals after an upgrade, and after new keys.
func TestAReceiptReachesAllFrom(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		t.Run(fmt.Sprint("proofs ", proofs), func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 7, Proofs: proofs, Statistics: "variance, rmssd"})
			l.Cut(3600_000)
			l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
			if proofs {
				l.Cut(3600_000)
				keys := fsmtest.Digest("keys")
				l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProofs, Manifest: keys[:], System: record.ProofAllIntervals}))
			}
			l.Cut(7200_000)
			if proofs {
				l.Sample(l.LastEpoch()-12, l.LastEpoch())
			}
			q := l.QueryRecord()
			q.Statistic, q.Params = string(stat.Variance), stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: true}.Params()
			id := l.Ask(q)
			f := opened(l, id, honest(l, id))
			f.report()

			replayed := fsm.NewReplay(l.Cluster)
			for _, r := range f.receipt.Records {
				_, err := replayed.Step(r.Index, orFatal(record.Command(r.Leaf))(t))
				must.OK(t, err)
			}
			must.Equal(t, replayed.AllFrom(), l.State.AllFrom())
		})
	}
}

// TestAReceiptOfVersion7OutlastsTheUpgrade collects a receipt under checkpoints before and after the upgrade.
func TestAReceiptOfVersion7OutlastsTheUpgrade(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 7})
	id := l.Ask(l.QueryRecord())
	f := opened(l, id, honest(l, id))
	before := l.Cut(3600_000)
	l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
	for _, size := range []uint64{before, l.Cut(1000)} {
		f.receipt = orFatal(f.collect(l.Note(size), l.LeafAt, f.prove, l.State.Basis()...))(t)
		sign(t, f.receipt, f.policy)
		must.Equal(t, f.report().Query.Has(fsm.AllIntervals), false)
	}
}
