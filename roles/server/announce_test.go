package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// hangs is a verifier client whose announcements block, as if one verifier never answered.
type hangs struct{ *fsmtest.Verifiers }

// Announce implements Verifiers.
func (h hangs) Announce(ctx context.Context, queryID []byte) {
	h.Verifiers.Announce(ctx, queryID)
	<-ctx.Done()
}

// TestVerifiersHearWhatAServerCanOpen checks that a server announces its readiness at once and then
// every second.
func TestVerifiersHearWhatAServerCanOpen(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name  string
		least int // patients, by the own policy
		heard int // in 2.5 s
	}{
		{"own policy allows it", 3, 3},
		{"own policy forbids it", 7, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newServerUnderTest(t, fsmtest.Options{})
				v := w.shelf
				w.Verifiers = hangs{v}
				w.realKey(t)
				_ = w.runKeygen(t.Context()) // one turn, in which it finds its key share
				w.Cluster = stricter(w.Cluster, tt.least)
				id, _ := asked(t, w)
				stop := testkit.Go(t, w.announceReadiness)
				heard := func() (n int) {
					synctest.Wait()
					v.View(func(*fsm.State) { n = len(v.Announced) })
					return n
				}
				time.Sleep(5500 * time.Millisecond)
				if n := heard(); n != 0 {
					t.Errorf("announced %d times without the querier's key", n)
				}
				must.OK(t, w.prepareQuery(t.Context(), w.ledger.Query(id), w.Log))
				if n := heard(); n != min(tt.heard, 1) {
					t.Errorf("announced %d times at once, want %d", n, min(tt.heard, 1))
				}
				time.Sleep(2500 * time.Millisecond)
				if n := heard(); n != tt.heard {
					t.Errorf("announced %d times in 2.5 s, want %d", n, tt.heard)
				}
				if err := stop(); !errors.Is(err, context.Canceled) {
					t.Errorf("announce = %v", err)
				}
			})
		})
	}
}
