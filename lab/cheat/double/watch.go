package double

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// ledger is any node's copy of the log.
type ledger interface {
	Run(ctx context.Context) error
	View(func(*fsm.State))
	Until(ctx context.Context, cond func(*fsm.State) bool) error
}

// runWithQueries runs a ledger and calls do once for every query, as soon as gateways may answer
// it.
func runWithQueries(ctx context.Context, l ledger, do func(context.Context, *fsm.Query)) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.Go(func() error { return l.Run(ctx) })
	eg.Go(func() error {
		for done := map[record.Hash]bool{}; ; {
			var q *fsm.Query
			err := l.Until(ctx, func(st *fsm.State) bool {
				for _, open := range st.OpenQueries() {
					if !done[open.ID] && open.Started && open.Phase == fsm.Open {
						q = open
					}
				}
				return q != nil
			})
			if err != nil {
				return err
			}
			done[q.ID] = true
			do(ctx, q)
		}
	})
	return eg.Wait()
}

// pollInterval is the pause between two polls for a first answer.
const pollInterval = 20 * time.Millisecond

var errLate = errors.New("the TALLY was faster")

// pollUntilTally calls look until it reports true. It returns errLate once q has left the phase
// OPEN.
func pollUntilTally(ctx context.Context, l ledger, q *fsm.Query, look func() bool) error {
	for !look() {
		late := false
		l.View(func(s *fsm.State) {
			now := s.PeekQuery(q.ID)
			late = now == nil || now.Phase != fsm.Open
		})
		if late {
			return errLate
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
	return nil
}
