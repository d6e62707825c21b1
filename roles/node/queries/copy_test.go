package queries

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

// partialCopy is a ledger whose checkpoint the test sets.
type partialCopy struct {
	*fsmtest.Live
	note atomic.Value // []byte
}

func (c *partialCopy) Checkpoint() []byte {
	note, _ := c.note.Load().([]byte)
	return note
}

func (c *partialCopy) reachCheckpoint(l *fsmtest.Ledger) { c.note.Store(l.Note(l.State.Size())) }

func TestNoStepIsTakenBetweenCheckpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := fsmtest.New(t, fsmtest.Options{})
		l.Keygen()
		id := l.Ask(l.QueryRecord())
		c, log := &partialCopy{Live: l.Live()}, new(testkit.Log)
		all := &team{workers: map[record.Hash][]*worker{}}
		stop := testkit.Go(t, func(ctx context.Context) error { return FollowCopy(ctx, c, log.Logger(), all.begin) })
		stepsAfter := func(change func(*fsmtest.Ledger)) int {
			c.Change(change)
			time.Sleep(time.Second)
			synctest.Wait()
			w, _ := all.of(id)
			return w[0].steps
		}
		must.Equal(t, stepsAfter(func(*fsmtest.Ledger) {}), 0) // it has no checkpoint yet
		must.Equal(t, stepsAfter(c.reachCheckpoint), 1)
		must.Equal(t, stepsAfter(func(l *fsmtest.Ledger) { l.Must("verifier/v1", l.TallyRecord(id)) }), 1) // it is past its checkpoint

		var open *fsm.Query
		c.Change(func(l *fsmtest.Ledger) {
			open, _ = l.State.Query(id)
			l.Finish(id)
			c.reachCheckpoint(l)
		})
		late := &worker{team: all}
		must.OK(t, copyWorker{late, c}.Step(t.Context(), open, log.Logger()))
		must.Equal(t, late.steps, 0) // the last chunk has closed the query
		must.Is(t, stop(), context.Canceled)
	})
}
