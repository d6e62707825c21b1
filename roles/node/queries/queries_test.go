package queries

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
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

// worker counts its calls.
type worker struct {
	steps, ended int // guarded by team.mu
	last         fsm.Phase
	team         *team
}

func (w *worker) Step(_ context.Context, q *fsm.Query, _ *slog.Logger) error {
	w.team.mu.Lock()
	defer w.team.mu.Unlock()
	w.steps, w.last = w.steps+1, q.Phase
	return w.team.err
}

func (w *worker) End(q *fsm.Query) {
	w.team.mu.Lock()
	defer w.team.mu.Unlock()
	w.ended++
	w.last = q.Phase
}

// team records every worker that was started.
type team struct {
	mu      sync.Mutex
	err     error                     // of every step; guarded by mu
	workers map[record.Hash][]*worker // guarded by mu
}

func (t *team) begin(id record.Hash) Worker {
	t.mu.Lock()
	defer t.mu.Unlock()
	w := &worker{team: t}
	t.workers[id] = append(t.workers[id], w)
	return w
}

// of returns the progress of a query's workers, and the number of queries started.
func (t *team) of(id record.Hash) (done []worker, begun int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, w := range t.workers[id] {
		done = append(done, *w)
	}
	return done, len(t.workers)
}

// follow runs Follow until the test has ended, and returns the ledger.
func follow(t *testing.T, o fsmtest.Options) (*fsmtest.Live, *team, *testkit.Log) {
	t.Helper()
	l := fsmtest.New(t, o)
	l.Keygen()
	live, log := l.Live(), new(testkit.Log)
	all := &team{workers: map[record.Hash][]*worker{}}
	stop := testkit.Go(t, func(ctx context.Context) error { return Follow(ctx, live, log.Logger(), all.begin) })
	t.Cleanup(func() {
		if err := stop(); !errors.Is(err, context.Canceled) {
			t.Errorf("Follow = %v", err)
		}
	})
	return live, all, log
}

// TestAQueryIsAccompanied from its registration to its end, by one worker.
func TestAQueryIsAccompanied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live, all, log := follow(t, fsmtest.Options{})
		var id record.Hash
		live.Change(func(l *fsmtest.Ledger) { id = l.Ask(l.QueryRecord()) })
		synctest.Wait()
		w, _ := all.of(id)
		if len(w) != 1 {
			t.Fatalf("%d workers, want 1", len(w))
		}
		if w[0].steps != 1 || w[0].last != fsm.Open {
			t.Errorf("%d steps, the last in %s; want 1 in OPEN", w[0].steps, w[0].last)
		}
		live.Change(func(l *fsmtest.Ledger) { l.Must("verifier/v1", l.TallyRecord(id)) })
		synctest.Wait()
		if w, _ = all.of(id); w[0].steps != 2 || w[0].last != fsm.Switch {
			t.Errorf("%d steps, the last in %s; want 2, in SWITCH", w[0].steps, w[0].last)
		}
		time.Sleep(3500 * time.Millisecond) // nothing happens, but deadlines may pass
		synctest.Wait()
		if w, _ = all.of(id); w[0].steps != 5 {
			t.Errorf("%d steps after 3.5 s without a record, want 5", w[0].steps)
		}
		live.Change(func(l *fsmtest.Ledger) { l.Finish(id) })
		time.Sleep(time.Minute)
		synctest.Wait()
		if w, _ = all.of(id); w[0].steps != 5 || w[0].ended != 1 || w[0].last != fsm.Closed || len(w) != 1 {
			t.Errorf("after the end: %d steps, ended %d times in %s, %d workers; want 5, 1, CLOSED, 1", w[0].steps, w[0].ended, w[0].last, len(w))
		}
		if log.String() != "" {
			t.Errorf("said, while nothing failed:\n%s", log)
		}
	})
}

// TestAFailedStepIsTriedAgain a second later, and said.
func TestAFailedStepIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live, all, log := follow(t, fsmtest.Options{})
		all.err = errors.New("no verifier reached")
		var id record.Hash
		live.Change(func(l *fsmtest.Ledger) { id = l.Ask(l.QueryRecord()) })
		time.Sleep(2500 * time.Millisecond)
		synctest.Wait()
		if w, _ := all.of(id); w[0].steps != 3 {
			t.Errorf("%d tries in 2.5 s, want 3", w[0].steps)
		}
		if n := log.Count(`msg="query step failed, retrying"`); n != 3 || !strings.Contains(log.String(), fmt.Sprintf(" query=%x phase=OPEN ", id[:8])) {
			t.Errorf("said %d times, want 3:\n%s", n, log)
		}
	})
}

// TestOpenQueriesAreBounded checks that queries beyond the limit start only when others have
// ended.
func TestOpenQueriesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live, all, _ := follow(t, fsmtest.Options{})
		var ids []record.Hash
		live.Change(func(l *fsmtest.Ledger) {
			for range MaxOpen + 2 {
				ids = append(ids, l.Ask(l.QueryRecord()))
			}
		})
		synctest.Wait()
		if _, n := all.of(ids[0]); n != MaxOpen {
			t.Errorf("%d queries begun, want %d", n, MaxOpen)
		}
		live.Change(func(l *fsmtest.Ledger) {
			for _, id := range ids[:10] {
				l.Finish(id)
			}
		})
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if _, n := all.of(ids[0]); n != MaxOpen+2 {
			t.Errorf("%d queries begun once others are closed, want %d", n, MaxOpen+2)
		}
	})
}

// ending is a ledger that stops as soon as a caller waits on it.
type ending struct{ *fsmtest.Live }

var errEnded = errors.New("ledger has ended")

func (ending) Until(context.Context, func(*fsm.State) bool) error { return errEnded }

// TestTheLedgersEndIsTheEnd checks that all work on queries stops when the ledger stops.
func TestTheLedgersEndIsTheEnd(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	id := l.Ask(l.QueryRecord())
	all := &team{workers: map[record.Hash][]*worker{}}
	if err := Follow(t.Context(), ending{l.Live()}, slog.New(slog.DiscardHandler), all.begin); !errors.Is(err, errEnded) {
		t.Errorf("Follow = %v, want %v", err, errEnded)
	}
	if w, _ := all.of(id); len(w) != 1 || w[0].ended != 0 {
		t.Errorf("%d workers, want one whose query has not ended", len(w))
	}
}

// TestGrown returns for a new record or after a while; its error means the end.
func TestGrown(t *testing.T) {
	for _, tt := range []struct {
		name  string
		grows time.Duration // 0: it does not
		ctx   time.Duration // until ctx ends
		took  time.Duration
		want  error
	}{
		{"a record comes", 3 * time.Second, time.Minute, 3 * time.Second, nil},
		{"nothing happens", 0, time.Minute, 10 * time.Second, nil},
		{"the caller has no more time", 0, 5 * time.Second, 5 * time.Second, context.DeadlineExceeded},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := fsmtest.New(t, fsmtest.Options{})
				size, live := l.State.Size(), l.Live()
				ctx := testkit.Within(t, tt.ctx)
				if tt.grows > 0 {
					time.AfterFunc(tt.grows, func() { live.Change(func(l *fsmtest.Ledger) { l.Cut(1) }) })
				}
				start := time.Now()
				if err := WaitForAppend(ctx, live, size, 10*time.Second); !errors.Is(err, tt.want) || time.Since(start) != tt.took {
					t.Errorf("Grown = %v after %v, want %v after %v", err, time.Since(start), tt.want, tt.took)
				}
			})
		})
	}
}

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
