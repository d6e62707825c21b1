// Package queries gives every open question of the ledger a goroutine, in which a
// server or a verifier does its part until the question is closed.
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
	"statnet/chain/record"
)

// MaxOpen bounds the questions that are worked on at once. More wait in the ledger,
// where their own deadlines end them.
const MaxOpen = 64

// Ledger is a node's own copy of the log; *chain.Follower and *chain.Node are ones.
type Ledger interface {
	View(func(*fsm.State))
	Until(ctx context.Context, cond func(*fsm.State) bool) error
}

// Worker is a node's part in one question. One goroutine calls it.
type Worker interface {
	// Step does what is to do now, if anything. It is called at each change of the
	// ledger and once a second, so an error needs no other answer than a log line.
	Step(ctx context.Context, q *fsm.Query, log *slog.Logger) error
	// End forgets the question: it is closed. q is nil if the ledger has forgotten it.
	End(q *fsm.Query)
}

// Follow has a Worker for every open question until ctx or the ledger ends.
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
					return accompany(ctx, l, log, q.ID, begin(q.ID))
				}) {
					running.Delete(q.ID)
				}
			}
			if err := Grown(ctx, l, size, time.Second); err != nil {
				return err
			}
		}
	})
	return eg.Wait()
}

// accompany steps w until its question is closed.
func accompany(ctx context.Context, l Ledger, log *slog.Logger, id record.Hash, w Worker) error {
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
		if err := Grown(ctx, l, size, time.Second); err != nil {
			return err
		}
	}
}

// Grown returns when the ledger has more than size leaves, or after idle: deadlines
// pass without leaves, too. The error means that ctx or the ledger has ended.
func Grown(ctx context.Context, l Ledger, size uint64, idle time.Duration) error {
	wait, cancel := context.WithTimeout(ctx, idle)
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
