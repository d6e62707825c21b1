package querier

import (
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// playedCluster returns a cluster without proofs in which two of three gateways answer.
func playedCluster(t *testing.T, o fsmtest.Options) (*fakeCluster, *fsmtest.Real, *Querier) {
	t.Helper()
	l := fsmtest.New(t, o)
	world := fsmtest.NewReal(l)
	w, q := fakeClusterOf(t, l)
	w.Blobs = world.Blobs
	w.OnQuery = func(id record.Hash) { w.Change(func(*fsmtest.Ledger) { w.play(world, id) }) }
	return w, world, q
}

func varianceOfLastHour(q *Querier) Request {
	ask := lastHour(q)
	ask.Spec.Statistic = stat.Variance
	return ask
}

// Default policies, "all statistics" in a grant and the dashboard's choices follow these lists.
func TestTheListsOfStatisticsStay(t *testing.T) {
	released := strings.Fields(`count sum mean variance stddev rmssd pnn50 cv min max median quantile histogram summary
		arrhythmia burden profile series course`)
	var names []string
	for _, s := range stat.Statistics() {
		names = append(names, string(s))
	}
	must.Equal(t, names, released)
	must.Equal(t, config.Statistics(), released)
}
