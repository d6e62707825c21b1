package gateway

import (
	"slices"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAnExpiredSampleCostsNoLaterEpoch covers a gateway that has proven its epochs during an outage of
// about seven days. Only the first is too old for the ledger.
func TestAnExpiredSampleCostsNoLaterEpoch(t *testing.T) {
	level.SkipIfQuick(t)
	const epochs = 10
	for name, tt := range map[string]struct {
		isSigned bool
		age      time.Duration // of the first epoch when the outage ends
	}{
		"proven during the outage":  {false, fsm.MaxSampleAge + time.Second},
		"signed before the outage":  {true, fsm.MaxSampleAge + time.Second},
		"expiring before its BATCH": {false, fsm.MaxSampleAge - time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			resting(t, func(t *testing.T, w *gatewayUnderTest) {
				for k := int64(3); k < epochs; k++ {
					w.beatIn(t, firstEpoch+k, "p-0001", "p-0002")
				}
				w.at(firstEpoch+epochs, 0)
				for range epochs {
					w.prove(t)
				}
				if tt.isSigned {
					_, err := w.committer.seal(t.Context(), w.row(t, firstEpoch))
					must.OK(t, err)
				}
				w.at(firstEpoch, tt.age)
				w.cutAt(w.Config.Clock.Now())

				// The epochs within the margin need a BATCH each. The others share one.
				for batch := range time.Duration(4) {
					w.stepUntilIdle(t)
					w.at(firstEpoch, tt.age+(batch+1)*20*time.Second)
					w.cutAt(w.Config.Clock.Now())
					w.vote(t, record.CodeValid)
				}
				w.stepUntilIdle(t)
				w.vote(t, record.CodeValid)
				must.OK(t, w.committer.syncDecisions(t.Context()))
				w.expectStatus(t, firstEpoch, "rejected")
				w.expectStatus(t, firstEpoch+1, slices.Repeat([]string{"accepted"}, epochs-1)...)
			})
		})
	}
}

// stepUntilIdle runs the committer until it has to wait.
func (w *gatewayUnderTest) stepUntilIdle(t *testing.T) {
	t.Helper()
	for {
		wait, err := w.committer.step(t.Context())
		if must.OK(t, err); wait > 0 {
			return
		}
	}
}
