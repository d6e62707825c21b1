package server

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// living is a world whose ledger others wait for.
type living struct {
	*serverUnderTest
	live *fsmtest.Live
}

// View implements Ledger.
func (l living) View(f func(*fsm.State)) { l.live.View(f) }

// Until implements Ledger.
func (l living) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	return l.live.Until(ctx, cond)
}

// gateways lists those that got a task so far.
func (w *serverUnderTest) gateways() []string {
	w.told.Lock()
	defer w.told.Unlock()
	return slices.Clone(w.sent)
}

// TestRun checks that a server finds a query and takes part unprompted, and that it runs until it
// is stopped or a gateway presents a fork.
func TestRun(t *testing.T) {
	forked := errors.New("two ledgers")
	for _, tt := range []struct {
		name string
		end  func(w *serverUnderTest, stop func())
		want error
	}{
		{"stopped", func(_ *serverUnderTest, stop func()) { stop() }, nil},
		{"another ledger", func(w *serverUnderTest, _ func()) { w.forked <- forked }, forked},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newServerUnderTest(t, fsmtest.Options{})
				w.Serve = func(ctx context.Context) error { <-ctx.Done(); return nil }
				w.Ledger = living{w, w.shelf.Live}
				start, began := time.Now(), w.ledger.NowMS
				w.Now = func() time.Time { return time.UnixMilli(int64(began)).Add(time.Since(start)) }
				id, _ := asked(t, w)
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				done := make(chan error, 1)
				go func() { done <- w.Server.Run(ctx) }()
				synctest.Wait()
				if told := w.gateways(); !slices.Equal(told, []string{"gw-2"}) {
					t.Errorf("gateways told %v at once, want gw-2", told)
				}
				if tasks := w.tasksFor("gw-2", nil); len(tasks) != 1 || record.Hash(tasks[0].QueryID) != id {
					t.Errorf("a gateway that attaches later gets %d tasks, want the query", len(tasks))
				}
				select {
				case err := <-done:
					t.Fatalf("Run ended: %v", err)
				default:
				}
				tt.end(w, stop)
				if err := <-done; !errors.Is(err, tt.want) || err != nil && !strings.HasPrefix(err.Error(), "server s2: ") {
					t.Errorf("Run = %v, want %v", err, tt.want)
				}
			})
		})
	}
}

// TestCloseReleasesEverything covers failures on the way.
func TestCloseReleasesEverything(t *testing.T) {
	level.SkipIfQuick(t)
	q := newRoom(t, fsmtest.Options{}).ask(t)
	q.tally(t, nil, 1, 2)
	s, o := q.servers[0], q.workers()[0]
	failed := errors.New("ledger")
	s.release = func() error { return failed }
	if err := s.Close(); !errors.Is(err, failed) {
		t.Errorf("Close = %v, want %v", err, failed)
	}
	if err := q.step(t, o); err == nil || len(q.Handed) > 0 {
		t.Errorf("a server that is closed makes a share: %v", err)
	}
}

func TestServerMustBeInTheCluster(t *testing.T) {
	w := newServerUnderTest(t, fsmtest.Options{})
	w.ID = "s9"
	if err := w.init(w.Cluster); err == nil || !strings.Contains(err.Error(), `no server "s9"`) {
		t.Errorf("init = %v", err)
	}
}
