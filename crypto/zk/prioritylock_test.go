package zk

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"statnet/test/must"
)

func TestUrgentProofsComeFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l priorityLock
		must.OK(t, l.lock(t.Context(), false))
		order := make(chan string, 4)
		wait := func(name string, urgent bool) {
			go func() {
				if l.lock(context.Background(), urgent) == nil {
					order <- name
					l.unlock()
				}
			}()
			synctest.Wait()
		}
		wait("epoch 1", false)
		wait("epoch 2", false)
		wait("answer 1", true)
		wait("answer 2", true)
		l.unlock()
		for _, want := range []string{"answer 1", "answer 2", "epoch 1", "epoch 2"} {
			if got := <-order; got != want {
				t.Errorf("lock of %s, want %s", got, want)
			}
		}
	})
}

func TestACancelledWaiterKeepsNoLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l priorityLock
		must.OK(t, l.lock(t.Context(), true))
		ctx, cancel := context.WithCancel(t.Context())
		left := make(chan error, 1)
		go func() { left <- l.lock(ctx, true) }()
		synctest.Wait()
		cancel()
		if err := <-left; !errors.Is(err, context.Canceled) {
			t.Errorf("lock = %v, want %v", err, context.Canceled)
		}
		l.unlock()
		if err := l.lock(t.Context(), false); err != nil {
			t.Errorf("the lock was lost: %v", err)
		}
		// A lock that is granted at the moment of cancelling goes to the next.
		granted := make(chan struct{}, 1)
		l.urgent = append(l.urgent, granted)
		l.unlock()
		l.cancel(granted)
		if err := l.lock(t.Context(), false); err != nil {
			t.Errorf("the lock was lost: %v", err)
		}
		if err := l.lock(ctx, true); !errors.Is(err, context.Canceled) {
			t.Errorf("lock with a cancelled context = %v", err)
		}
	})
}
