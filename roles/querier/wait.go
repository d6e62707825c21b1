package querier

import (
	"context"
	"math"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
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
	elapsed := q.Ledger.Stopwatch()
	err := q.waitUntil(ctx, contactTimeout, acceptsQueries)
	rest := ask.Timeout*3/4 - elapsed()
	if err != nil && rest > 0 && q.isGeneratingFirstKey(ctx) {
		q.Log.Info("waiting for the servers to generate the collective key", "at_most", rest.Round(time.Second))
		err = q.waitUntil(ctx, rest, acceptsQueries)
		ask = ask.afterWaiting(elapsed())
	}
	return ask, q.ledgerWaitError(ctx, err)
}

// isGeneratingFirstKey reports whether the cluster runs and has no collective key yet. A querier that has
// never reached a verifier has no key in its ledger copy either, however old the cluster is.
func (q *Querier) isGeneratingFirstKey(ctx context.Context) bool {
	if ctx.Err() != nil || q.firstKeyError() == nil {
		return false
	}
	up := q.Verifiers.Reachable(ctx).Up
	return up > 0
}

// waitForBacklog blocks while gateways prove heartbeats that a query needs, and returns the request with
// the rest of its timeout. It gives up when the request's patience ends, or as soon as the gateways' pace
// shows that they need longer. The result then states what it lacks.
func (q *Querier) waitForBacklog(ctx context.Context, ask Request) Request {
	var waited time.Duration
	for began := time.Now(); time.Until(ask.patience) > 0 && ctx.Err() == nil; waited = time.Since(began) {
		var batch uint64
		var proven bool
		q.Ledger.View(func(s *fsm.State) {
			key, active := s.CurrentKey()
			batch, proven = s.LastBatch(), active && key.Proven()
		})
		if !proven || !q.catchesUpInTime(ctx, ask) { // without a proven key, answers need no commitments
			break
		}
		rest := time.Until(ask.patience)
		if waited == 0 {
			q.Log.Info("waiting for gateways to prove their heartbeats", "at_most", rest.Round(time.Second))
		}
		_ = q.waitUntil(ctx, rest, func(s *fsm.State) bool { return s.LastBatch() != batch }) // the loop sees why it has ended
	}
	return ask.afterWaiting(waited)
}

// catchesUpInTime reports whether gateways are proving heartbeats that a query needs, and may finish within
// its patience.
func (q *Querier) catchesUpInTime(ctx context.Context, ask Request) bool {
	q.refreshPolicy()
	p, err := q.newDraft(ask, record.RoleServer+"/"+q.Cluster.Servers[0].ID)
	if err != nil { // planning will report it
		return false
	}
	late := q.findBacklog(ctx, p.plan.Asked, p.window, math.MaxUint64, q.Now(), 0)
	return len(late.catchingUp) > 0 && late.left <= time.Until(ask.patience)
}
