// Package queries runs one goroutine for each open query on the ledger. In it a server or
// verifier does its part of the protocol until the query closes.
package queries

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
)

// MaxOpen bounds the queries that are processed concurrently. Further ones wait on the ledger,
// subject to their own deadlines.
const MaxOpen = 64

// Ledger is a node's own copy of the ledger. It is implemented by chain.Follower and consensus.Node.
type Ledger interface {
	View(func(*fsm.State))
	Until(ctx context.Context, cond func(*fsm.State) bool) error
}

// Worker does a node's part in one query. Its methods are called from a single goroutine.
type Worker interface {
	// Step does whatever work is due. It is called after every change of the ledger and once a
	// second, so an error is only logged and the step is retried.
	Step(ctx context.Context, q *fsm.Query, log *slog.Logger) error
	// End releases the state of a closed query. q is nil if the ledger no longer has it.
	End(q *fsm.Query)
}

// Follow runs a [Worker] for every open query until ctx is done or the ledger stops.
func Follow(ctx context.Context, l Ledger, log *slog.Logger, begin func(id record.Hash) Worker) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(MaxOpen + 1)
	var running sync.Map // by id
	eg.Go(func() error {
		for {
			var size uint64
			var open []*fsm.Query
			l.View(func(s *fsm.State) { size, open = s.Size(), s.OpenQueries() })
			for _, q := range open {
				if _, has := running.LoadOrStore(q.ID, true); has {
					continue
				}
				if !eg.TryGo(func() error {
					defer running.Delete(q.ID)
					return runWorker(ctx, l, log, q.ID, begin(q.ID))
				}) {
					running.Delete(q.ID)
				}
			}
			if err := WaitForAppend(ctx, l, size, time.Second); err != nil {
				return err
			}
		}
	})
	return eg.Wait()
}

// runWorker steps w until its query is closed.
func runWorker(ctx context.Context, l Ledger, log *slog.Logger, id record.Hash, w Worker) error {
	for {
		var size uint64
		var q *fsm.Query
		l.View(func(s *fsm.State) {
			size = s.Size()
			q, _ = s.Query(id)
		})
		if q == nil || q.Phase == fsm.Closed {
			w.End(q)
			return nil
		}
		log := log.With("query", fmt.Sprintf("%x", id[:8]), "phase", q.Phase.String())
		if err := w.Step(ctx, q, log); err != nil && ctx.Err() == nil {
			log.Warn("query step failed, retrying", "err", err)
		}
		if err := WaitForAppend(ctx, l, size, time.Second); err != nil {
			return err
		}
	}
}

// WaitForAppend blocks until the ledger has more than size leaves or timeout elapses, and returns nil in
// both cases. It returns an error only if ctx is done or the ledger has stopped. The timeout
// lets callers notice deadlines that pass without a new leaf.
func WaitForAppend(ctx context.Context, l Ledger, size uint64, timeout time.Duration) error {
	wait, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := l.Until(wait, func(s *fsm.State) bool { return s.Size() > size })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}

// Copy is a ledger that is read from the verifiers in chunks. It is implemented by chain.Follower.
type Copy interface {
	Ledger
	Checkpoint() []byte // the newest cosigned note that the copy has reached, or nil
}

// FollowCopy is [Follow], but takes no step while c is on its way to a checkpoint. A query that is
// open at the end of a chunk may have been closed a year ago.
func FollowCopy(ctx context.Context, c Copy, log *slog.Logger, begin func(id record.Hash) Worker) error {
	return Follow(ctx, c, log, func(id record.Hash) Worker { return copyWorker{begin(id), c} })
}

type copyWorker struct {
	Worker
	ledger Copy
}

// Step implements [Worker].
func (w copyWorker) Step(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	reached, _ := note.ParseUnverified(w.ledger.Checkpoint()) // its size is 0 if there is none
	var isDue bool
	w.ledger.View(func(s *fsm.State) {
		now := s.PeekQuery(q.ID) // q may be from before the last chunk
		isOpen := now != nil && now.Phase != fsm.Closed
		isDue = isOpen && s.Size() == reached.Size
	})
	if !isDue {
		return nil
	}
	return w.Worker.Step(ctx, q, log)
}
