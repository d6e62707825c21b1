package gateway

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
)

const (
	maxTasks = 8  // questions answered at once; more wait in the link
	maxQueue = 32 // questions received and not yet begun

	// defaultTimeout is for the ticket of a task whose server names no deadline,
	// or one that is over by this machine's clock: the answer phase of a question
	// with the default timeout.
	defaultTimeout = 66 * time.Second

	// maxTimeout bounds what a server may ask for: the answer phase of the
	// longest timeout.
	maxTimeout = 24 * time.Hour * 55 / 100

	// resendTime is for sending again what is already stored, after the phase.
	resendTime = 10 * time.Second
)

// serve takes tasks from the link, a bounded number at a time, and does query
// step Q4 for each.
func (g *Gateway) serve(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return g.Link.Run(ctx) })
	for range maxTasks {
		eg.Go(func() error {
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case t := <-g.tasks:
					g.handle(ctx, t)
				}
			}
		})
	}
	return eg.Wait()
}

// Take puts a task into the queue. It does not wait.
func (g *Gateway) Take(t Task) {
	select {
	case g.tasks <- t:
	default: // it comes again when the link is dialled again
		g.step(t.QueryID).Warn("question dropped: too many are waiting", "waiting", maxQueue)
	}
}

// handle answers one task and reports how it went; it cannot fail the gateway.
func (g *Gateway) handle(ctx context.Context, t Task) {
	if _, busy := g.busy.LoadOrStore(t.QueryID, nil); busy {
		return
	}
	defer g.busy.Delete(t.QueryID)
	log := g.step(t.QueryID)
	start := time.Now()
	if err := g.answer(ctx, t); err != nil {
		if ctx.Err() != nil {
			return // the process stops; the task comes again
		}
		log.Error("not answered", "err", err)
		return
	}
	log.Info("done", "ms", time.Since(start).Milliseconds())
}

// step is the log of one question's answer.
func (g *Gateway) step(id [32]byte) *slog.Logger {
	return g.Config.Log.With("query", fmt.Sprintf("%x", id[:8]), "step", "Q4")
}

// ticketTimeout is how long the ticket of a task may occupy this gateway, whatever
// its server says.
func (g *Gateway) ticketTimeout(t Task) time.Duration {
	return min(max(t.Deadline.Sub(g.Config.Clock.Now()), defaultTimeout), maxTimeout)
}

// remaining is the time left to answer q, by the ledger's time: verifiers take an answer for
// 55 % of the timeout.
func (g *Gateway) remaining(q *fsm.Query) time.Duration {
	if q.Phase != fsm.Open {
		return resendTime
	}
	all := min(time.Duration(q.Record.TimeoutMS)*time.Millisecond*55/100, maxTimeout)
	if !q.Started { // no CUT since
		return all
	}
	if left := g.Config.Clock.Left(time.UnixMilli(int64(q.T0)).Add(all)); left > 0 {
		return left
	}
	return resendTime // there is no TALLY yet
}
