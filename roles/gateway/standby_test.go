package gateway

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain"
	"statnet/chain/record"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAGatewayAtItsStandbyTakesEachQueryOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, atStandby := newGatewayUnderTest(t), make(chan struct{})
		var isCosigned atomic.Bool
		w.Standby = &Standby{Wait: func(context.Context) error { <-atStandby; return nil }}
		w.Standby.Ticket = func(id record.Hash) ([]byte, error) {
			if !isCosigned.Swap(true) {
				return nil, chain.ErrNotCosigned
			}
			return id[:], nil
		}
		testkit.Run(t, w.findQueries)
		time.Sleep(10 * time.Second)
		atHome := len(w.tasks)
		close(atStandby)
		time.Sleep(10 * time.Second)
		must.Equal(t, []int{atHome, len(w.tasks)}, []int{0, 1})
		must.Equal(t, <-w.tasks, w.task())
	})
}
