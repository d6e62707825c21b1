package queries

import (
	"context"
	"log/slog"

	"statnet/chain/fsm"
	"statnet/chain/note"
	"statnet/chain/record"
)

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
