package querier

import (
	"context"
	"time"
)

// A query to a new cluster waits for what is about to be ready. The wait counts against its timeout.

// shortestTimeout is the least time that a query keeps for itself after a wait.
const shortestTimeout = 10 * time.Second

// afterWaiting returns the request with the time that is left of its timeout.
func (r Request) afterWaiting(waited time.Duration) Request {
	r.Timeout = max(r.Timeout-waited.Truncate(time.Second), min(r.Timeout, shortestTimeout))
	return r
}

// waitForFirstKey blocks until the ledger accepts queries. While the servers generate the cluster's first
// collective key, it waits for up to three quarters of the timeout, and returns the request with the rest.
func (q *Querier) waitForFirstKey(ctx context.Context, ask Request) (Request, error) {
	began := time.Now()
	err := q.waitUntil(ctx, contactTimeout, acceptsQueries)
	if rest := ask.Timeout*3/4 - time.Since(began); err != nil && ctx.Err() == nil && rest > 0 && q.firstKeyError() != nil {
		q.Log.Info("waiting for the servers to generate the collective key", "at_most", rest.Round(time.Second))
		err = q.waitUntil(ctx, rest, acceptsQueries)
		ask = ask.afterWaiting(time.Since(began))
	}
	return ask, q.explainLedgerWait(ctx, err)
}
