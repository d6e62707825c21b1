package gateway

import (
	"path/filepath"
	"testing"
	"testing/synctest"

	bolt "go.etcd.io/bbolt"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/stat"
	"statnet/store"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestUncommittedEpochsAreStated covers a refused first SAMPLE, one in the middle, one that is accepted
// after the query, and an open epoch. Epoch 3, in which no patch was worn, is no omission.
func TestUncommittedEpochsAreStated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newCommitWorldOf(t, provenLedger(t, 2), []string{"p-0002"})
		w.atRest(t)
		w.record(t, firstEpoch+4, 3, "p-0002")
		w.recordOpen(t, 7, "p-0002")
		w.skipTo(8)
		for epoch := range 6 {
			w.commit(t)
			if epoch == 0 || epoch == 4 {
				w.vote(t, record.CodeInvalid)
			} else {
				w.vote(t, record.CodeValid)
			}
			w.takeBatch(t)
		}
		w.commit(t)
		w.expectOmissions(t, firstEpoch, "p-0002 not committed 0-1", "p-0002 not committed 4-5", "p-0002 not committed 6-8")
		w.vote(t, record.CodeValid)
		w.takeBatch(t)
		p, err := w.planAnswer(w.ledger.l.Query(w.id))
		must.OK(t, err)
		_, later, err := w.collectSums(t.Context(), p)
		must.OK(t, err)
		must.Equal(t, later, w.given().Omissions)
	})
}

func TestAnUnwornPatchIsNoOmission(t *testing.T) {
	level.SkipIfQuick(t)
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.passTo(t, 6)
		must.Equal(t, w.expectOmissions(t, firstEpoch+3).Outcome, record.DeclinedNoData)
	})
}

// TestCommittedTimeWithoutBeatsIsStated covers a recorded epoch whose only beat is rejected.
func TestCommittedTimeWithoutBeatsIsStated(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		beat := ecg.Beat{At: (firstEpoch + 3) * microsPerEpoch, RR: 100, Flags: ecg.Range}
		_, err := w.Store.Append(store.Batch{"p-0002": {Beats: []ecg.Beat{beat}, Until: (firstEpoch+4)*microsPerEpoch + microsPerSecond}})
		must.OK(t, err)
		w.passTo(t, 4)
		must.Equal(t, w.expectOmissions(t, firstEpoch+3, "p-0002 no beats 3-4").Outcome, record.DeclinedNoData)
	})
}

func TestManyOmissionsAreMerged(t *testing.T) {
	spans := func() []record.Span { return []record.Span{{From: 1, To: 2}, {From: 3, To: 4}, {From: 5, To: 6}} }
	must.Equal(t, coarsen(spans(), 3), spans())
	must.Equal(t, coarsen(spans(), 2), []record.Span{{From: 1, To: 2}, {From: 3, To: 6}})
}

// loseDisk restarts the gateway with an empty store.
func (w *gatewayUnderTest) loseDisk(t *testing.T) {
	t.Helper()
	w.path = filepath.Join(t.TempDir(), "new.db")
	w.atRest(t)
}

// TestALostDiskIsStated covers a former patient, a present one who is recorded again, and one who is
// admitted afterwards. The decision holds after a restart.
func TestALostDiskIsStated(t *testing.T) {
	level.SkipIfQuick(t)
	onAWard(t, func(t *testing.T, w *gatewayUnderTest) {
		w.ledger.change(func() {
			if l := w.ledger.l; !l.State.Proofs() { // with proofs the SAMPLEs show the earlier store
				q := l.QueryRecord()
				q.PolicyLeaf = l.State.Policy().Leaf
				l.Run(q)
			}
		})
		w.place("gw-2")
		w.skipTo(5)
		w.loseDisk(t)
		must.Equal(t, w.expectOmissions(t, firstEpoch, "p-0001 lost 0-5", "p-0002 lost 0-4").Outcome, record.DeclinedNoData)
		w.enact(policyOf("p-0001, p-0009", "p-0002, p-0003, p-0004", "p-0001, p-0002, p-0003, p-0004, p-0009"))
		w.record(t, firstEpoch+5, 2, "p-0001")
		w.passTo(t, 7)
		w.atRest(t)
		must.Equal(t, w.expectOmissions(t, firstEpoch, "p-0001 lost 0-5", "p-0002 lost 0-4").Patients(), 1)
		w.ask(firstEpoch, func(q *record.Query) { q.To = (firstEpoch + 1) * record.WindowGrain })
		must.Equal(t, len(w.answered(t).Omissions), 2)
		w.expectOmissions(t, firstEpoch+5)
	})
}

// TestABacklogHidesNoLostDisk asks before the new store's first commitment.
func TestABacklogHidesNoLostDisk(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.passTo(t, 3)
		w.loseDisk(t)
		w.record(t, firstEpoch+3, 1, "p-0001")
		w.skipTo(4)
		a := w.expectOmissions(t, firstEpoch, "p-0001 lost 0-3", "p-0001 not committed 3-4", "p-0002 lost 0-3")
		must.Equal(t, a.Outcome, record.DeclinedNoData)
	})
}

// TestWhatShowsALostDiskWithoutProofs starts a new store that has imported epoch 2 of one patient.
func TestWhatShowsALostDiskWithoutProofs(t *testing.T) {
	level.SkipIfQuick(t)
	summing := func(gateways ...string) func(*fsmtest.Ledger) {
		return func(l *fsmtest.Ledger) {
			id := l.Ask(l.QueryRecord())
			l.Settle(id, l.Replies(id, gateways...))
			must.Equal(l.T, l.Query(id).Released(), true)
		}
	}
	trend := func(l *fsmtest.Ledger) {
		id := l.Ask(l.ByName(fsmtest.Asking(l.QueryRecord(), stat.Trend, 0), "p-0001"))
		l.Settle(id, l.Replies(id))
	}
	lost := []string{"p-0001 lost 0-2", "p-0002 lost 0-3"}
	for name, tt := range map[string]struct {
		before func(*fsmtest.Ledger)
		want   []string
	}{
		"a new cluster":              {func(*fsmtest.Ledger) {}, nil},
		"a query that is still open": {func(l *fsmtest.Ledger) { l.Ask(l.QueryRecord()) }, nil},
		"a result of other gateways": {summing("gateway/gw-2", "gateway/gw-3"), nil},
		"a result with this gateway": {summing("gateway/gw-1", "gateway/gw-3"), lost},
		"a trend of its patient":     {trend, lost},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := fsmtest.Keyed(t, fsmtest.Options{Patients: 2, Statistics: "mean, course"})
				tt.before(l)
				w := worldOf(t, l)
				w.fill(t, firstEpoch+2, 1, "p-0001")
				w.open(t)
				w.expectOmissions(t, firstEpoch, tt.want...)
			})
		})
	}
}

// TestAResetByAnEarlierBuildIsStated removes the marks that only this build writes.
func TestAResetByAnEarlierBuildIsStated(t *testing.T) {
	resting(t, func(t *testing.T, w *gatewayUnderTest) {
		w.passTo(t, 3)
		w.deleteCommitment(t, "p-0002", firstEpoch+2)
		w.atRest(t)
		w.record(t, firstEpoch+3, 1, "p-0002")
		w.passTo(t, 4)
		w.edit(t, "p-0002", func(p *bolt.Bucket) error { return p.DeleteBucket([]byte("lost")) })
		w.atRest(t)
		w.expectOmissions(t, firstEpoch, "p-0002 lost 0-3")
	})
}
