package gateway

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// TestCommitsGoOnDuringAnUpgrade checks that under protocol version 5 an updated gateway commits
// but answers no query. After eight days, one more than a SAMPLE stays valid, every recorded
// epoch is accepted.
func TestCommitsGoOnDuringAnUpgrade(t *testing.T) {
	const step = 12 * 3600 / record.WindowGrain
	synctest.Test(t, func(t *testing.T) {
		l := fsmtest.New(t, fsmtest.Options{Proofs: true, Patients: 2, Protocol: fsm.TallyVersion})
		l.Keygen()
		w := newCommitWorldOf(t, l, l.Cluster.Gateways[0].Patients)
		stop := w.live(t)
		defer func() { stop() }()
		pass(time.Minute)
		w.vote(t, record.CodeValid)
		w.ledger.change(func() { w.id = l.Ask(l.QueryRecord()) })
		if err := w.answer(t.Context(), w.task()); err == nil || !strings.Contains(err.Error(), chain.Updating) {
			t.Errorf("answer = %v, want %q", err, chain.Updating)
		}
		for halfDay := range int64(17) {
			if halfDay == 16 {
				w.ledger.change(func() {
					l.Must(l.Verifiers[0], l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
				})
			}
			stop() // a gateway at work would poll all day
			pass(12 * time.Hour)
			stop = w.live(t)
			k := firstEpoch + (halfDay+1)*step
			w.beatIn(t, k, "p-0001", "p-0002")
			pass(2 * time.Minute)
			w.vote(t, record.CodeValid)
			pass(time.Minute)
			if halfDay == 16 { // under protocol version 6 the beatless hour comes first, and fills a BATCH
				w.vote(t, record.CodeValid)
				pass(time.Minute)
			}
			w.expectStatus(t, k, "accepted")
		}
	})
}
