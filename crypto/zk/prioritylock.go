package zk

import (
	"context"
	"slices"
	"sync"
)

// proverLock serialises proving within a process, because one proof uses all
// CPUs and tens of megabytes. Every circuit takes priority over Epoch, whose
// proofs no querier is waiting for.
var proverLock priorityLock

// priorityLock is a mutex whose urgent waiters come first.
type priorityLock struct {
	mu     sync.Mutex
	locked bool            // guarded by mu
	urgent []chan struct{} // guarded by mu; first come, first served
	other  []chan struct{} // guarded by mu
}

// lock waits for the lock, or until ctx is cancelled: then it returns an error
// and the caller does not hold the lock.
func (l *priorityLock) lock(ctx context.Context, urgent bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l.mu.Lock()
	if !l.locked {
		l.locked = true
		l.mu.Unlock()
		return nil
	}
	granted := make(chan struct{}, 1)
	if urgent {
		l.urgent = append(l.urgent, granted)
	} else {
		l.other = append(l.other, granted)
	}
	l.mu.Unlock()
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
		l.cancel(granted)
		return ctx.Err()
	}
}

// cancel removes a waiter. If it has just been granted the lock, the next waiter
// gets it.
func (l *priorityLock) cancel(granted chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	waiting := len(l.urgent) + len(l.other)
	same := func(c chan struct{}) bool { return c == granted }
	l.urgent = slices.DeleteFunc(l.urgent, same)
	l.other = slices.DeleteFunc(l.other, same)
	if len(l.urgent)+len(l.other) == waiting {
		l.next()
	}
}

func (l *priorityLock) unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.next()
}

// next grants the lock to one waiter; l.mu is held.
func (l *priorityLock) next() {
	queue := &l.urgent
	if len(*queue) == 0 {
		queue = &l.other
	}
	if len(*queue) == 0 {
		l.locked = false
		return
	}
	(*queue)[0] <- struct{}{} // has room for one: never blocks
	*queue = (*queue)[1:]
}
