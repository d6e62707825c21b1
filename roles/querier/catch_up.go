package querier

import (
	"context"
	"sync"
	"time"

	"statnet/chain/fsm"
)

// oldCopy is the age from which the local ledger copy is brought up to date before it is used. A plan
// from a younger one is seldom stale, and is then made again.
const oldCopy = time.Hour

// waitUntil blocks until holds is true of the local ledger copy, at most for limit. The limit does not
// count the time for which the copy reads records that it lacks.
func (q *Querier) waitUntil(ctx context.Context, limit time.Duration, holds func(*fsm.State) bool) error {
	return q.Ledger.UntilWithin(ctx, limit, holds)
}

// catchUp waits until the local ledger copy has the leaves that the verifiers have now, and reports
// whether it does. The follower must be running.
func (q *Querier) catchUp(ctx context.Context) bool {
	size, online := q.probeLedger(ctx)
	return online && q.waitUntil(ctx, catchUpTimeout, func(s *fsm.State) bool { return s.Size() >= size }) == nil
}

// catchUpIfOld brings an old copy up to date, if verifiers answer. It does not wait for an unresponsive
// verifier once the others have delivered recent records.
func (q *Querier) catchUpIfOld(ctx context.Context) {
	if recent := q.Now().Add(-oldCopy).UnixMilli(); q.Ledger.LedgerTime() < recent {
		waiting, stop := context.WithCancel(ctx)
		var watch sync.WaitGroup
		watch.Go(func() {
			defer stop()
			_ = q.Ledger.Until(waiting, func(s *fsm.State) bool { return s.LedgerTime() >= recent })
		})
		q.catchUp(waiting)
		stop()
		watch.Wait()
	}
	q.finishReading(ctx)
}

// finishReading blocks while the local ledger copy reads records that it is known to lack.
func (q *Querier) finishReading(ctx context.Context) {
	size := q.Ledger.Progress().Of
	_ = q.waitUntil(ctx, time.Second, func(s *fsm.State) bool { return s.Size() >= size }) // the next step reports a stall
}
