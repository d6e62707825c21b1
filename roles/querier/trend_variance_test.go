package querier

import (
	"testing"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/crypto/zk"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// The patient has one epoch of pure bigeminy, with 100 intervals each of 500 and 1100 ms. Their
// variance is 200 × 300² / 199.
func TestATrendHasTheVarianceOnlySinceGatewaysCountAllIntervals(t *testing.T) {
	bigeminy := stat.Totals{REJ: 200, OBS: 160, All: stat.Moments{N: 200, S1: 200 * 800, S2: 200 * 730_000}}
	for _, tt := range []struct {
		name       string
		protocol   int
		isUpgraded bool
		want       stat.Overall
	}{
		{"counted from the start", 8, false, stat.Overall{HeartRate: "75", AllVariance: "90452.261307"}},
		{"counted after that epoch", 7, true, stat.Overall{HeartRate: "75", Uncounted: true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.New(t, fsmtest.Options{Protocol: tt.protocol})
			l.Keygen()
			l.Must("operator/op-1", l.Policy(queriertest.TrendPolicy))
			if tt.isUpgraded {
				l.Must("operator/op-1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: 8}))
			}
			l.Cut(1000)
			states := []zk.State{{}, trend.StateOf(uint32(l.LastEpoch()-6), bigeminy)}
			m := queriertest.ServeTrends(t, l, map[record.Pseudonym][]zk.State{record.PseudonymOf(l.Cluster.Name, "p-0001"): states})
			q := querierOf(t, m.Cluster)
			a, err := q.Run(t.Context(), trendAsk(q, "p-0001"))
			must.OK(t, err)
			must.Equal(t, report.TrendsOf(a.Result)[0].Summary.Overall, &tt.want)
		})
	}
}

func TestOlderProofKeysCountAllIntervalsInNoPartOfAWindow(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true, ProofSystem: record.ProofRhythm})
	l.Cut(20)
	w, q := fakeClusterOf(t, l)
	w.CatchUp(t, q.Ledger)
	must.Equal(t, q.allCountedFrom(&record.Query{From: 300, To: 900}).Unix(), 900)
}
