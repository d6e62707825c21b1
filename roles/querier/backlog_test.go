package querier

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAFirstQueryWaitsForTheKey checks that a query is sent as soon as the first key exists, with what
// is left of its timeout.
func TestAFirstQueryWaitsForTheKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := fakeClusterOf(t, fsmtest.New(t, fsmtest.Options{}))
		w.OnQuery = tooFew(w)
		ask := lastHour(q)
		ask.Timeout = 100 * time.Second
		time.AfterFunc(55*time.Second, func() { w.Change(func(l *fsmtest.Ledger) { l.Keygen() }) })
		_, err := q.Run(t.Context(), ask)
		checkError(t, err, cli.Refused, "only 2 patients accepted")
		must.Equal(t, len(w.Taken), 1)
		must.Equal(t, w.Taken[0].TimeoutMS, 45_000)
	})
}

func TestTheWaitForTheKeyEndsWithinTheTimeout(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{10 * time.Second: 10 * time.Second, 100 * time.Second: 75 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			_, q := fakeClusterOf(t, fsmtest.New(t, fsmtest.Options{}))
			ask, began := lastHour(q), time.Now()
			ask.Timeout = timeout
			_, err := q.Run(t.Context(), ask)
			checkError(t, err, cli.Unavailable, "still generating the collective key")
			must.Equal(t, time.Since(began), want)
		})
	}
}

// TestAFirstQueryToAClusterThatIsDown checks that an empty ledger copy is not taken for a cluster without a key.
func TestAFirstQueryToAClusterThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, q := fakeClusterOf(t, fsmtest.New(t, fsmtest.Options{}))
		w.Offline = 4
		began := time.Now()
		_, err := q.Run(t.Context(), lastHour(q))
		checkError(t, err, cli.Unavailable, "0 of 4 verifiers reachable")
		must.Equal(t, time.Since(began), contactTimeout)
	})
}

// TestAQueryWaitsForABacklog checks how long a query waits while gw-1 proves its past, and that it keeps
// the rest of its timeout.
func TestAQueryWaitsForABacklog(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		automatic  bool
		done, want time.Duration // until gw-1 has caught up, and until the query is sent
	}{
		"until it is proven":              {true, 20 * time.Second, 20 * time.Second},
		"for half the timeout at most":    {true, time.Hour, time.Minute},
		"only where proofs are automatic": {false, 20 * time.Second, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := fsmtest.New(t, fsmtest.Options{Proofs: true, Gateways: 1, Patients: 6})
				l.Keygen()
				l.Sample(l.LastEpoch() - 20)
				l.Cut(20)
				w, q := fakeClusterOf(t, l)
				w.HoldBatches()
				q.AutomaticProofs = tt.automatic
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				w.OnQuery = func(record.Hash) { cancel() }
				defer time.AfterFunc(tt.done, func() {
					w.Change(func(l *fsmtest.Ledger) {
						for back := uint64(20); back > 0; back-- {
							l.Sample(l.LastEpoch() + 1 - back)
						}
						l.Cut(20)
						w.HoldBatches()
					})
				}).Stop()
				ask, began := lastHour(q), time.Now()
				_, err := q.Run(ctx, ask)
				must.Equal(t, codeOf(err), cli.Interrupted)
				must.Equal(t, time.Since(began).Truncate(time.Second), tt.want)
				must.Equal(t, time.Duration(w.Taken[0].TimeoutMS)*time.Millisecond, ask.Timeout-tt.want)
			})
		})
	}
}

func TestAResultSaysWhatTheClusterLacks(t *testing.T) {
	_, q := newFakeCluster(t)
	must.Equal(t, len(q.clusterWarnings(&Result{})), 0)
	shared := *q.Cluster
	shared.SharedComputer = []string{"server/s1", "server/s2", "server/s3"}
	q.Cluster, q.AutomaticProofs = &shared, true
	want := []string{"Proofs were not set up yet for this query; statnet status shows the progress.",
		"All servers run on one computer. Its administrator can decrypt every gateway's sums."}
	must.Equal(t, q.clusterWarnings(&Result{}), want)
	must.Equal(t, q.clusterWarnings(&Result{Proven: true, Query: &fsm.Query{}}), want[1:])
}
