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

type awaitedLease struct {
	Link
	leased chan struct{}
}

func (l awaitedLease) Claim(context.Context) error { <-l.leased; return nil }

func TestAGatewayWithItsLeaseTakesEachQueryOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, leased := newGatewayUnderTest(t), make(chan struct{})
		var isCosigned atomic.Bool
		w.Link = awaitedLease{w.Link, leased}
		w.Ticket = func(id record.Hash) ([]byte, error) {
			if !isCosigned.Swap(true) {
				return nil, chain.ErrNotCosigned
			}
			return id[:], nil
		}
		testkit.Run(t, w.findQueries)
		time.Sleep(10 * time.Second)
		before := len(w.tasks)
		close(leased)
		time.Sleep(10 * time.Second)
		must.Equal(t, []int{before, len(w.tasks)}, []int{0, 1})
		must.Equal(t, <-w.tasks, w.task())
	})
}

func idAsTicket(id record.Hash) ([]byte, error) { return id[:], nil }

func TestAQueryFromServerAndLedgerIsComputedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		w.Ticket = idAsTicket
		w.Take(w.task())
		testkit.Run(t, w.findQueries)
		synctest.Wait()
		must.Equal(t, len(w.tasks), 1)

		stop := testkit.Go(t, w.serve)
		pass(5 * time.Second)
		must.Equal(t, w.logs.Count("answer submitted"), 1)
		w.link.tasks <- w.task()
		pass(5 * time.Second)
		must.Equal(t, w.logs.Count("answer submitted"), 2)
		must.Equal(t, w.keys.count(), 1)
		must.Is(t, stop(), context.Canceled)
	})
}

func TestAQueryOfTheLedgerWaitsForRoomInTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGatewayUnderTest(t)
		w.Ticket = idAsTicket
		for i := range maxQueue {
			w.Take(Task{QueryID: [32]byte{byte(i)}})
		}
		testkit.Run(t, w.findQueries)
		synctest.Wait()
		stop := testkit.Go(t, w.serve)
		pass(5 * time.Second)
		must.Equal(t, w.logs.Count("answer submitted"), 1)
		must.Is(t, stop(), context.Canceled)
	})
}
