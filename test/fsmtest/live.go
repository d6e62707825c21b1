package fsmtest

import (
	"context"
	"sync"

	"statnet/chain/fsm"
)

// Live presents a test ledger as a node's own copy of the log. Other goroutines may read it and
// wait for it while the test changes it.
type Live struct {
	mu      sync.Mutex
	ledger  *Ledger       // guarded by mu
	changed chan struct{} // closed at the next change; guarded by mu
}

// Live wraps l for concurrent use. From then on the test must modify it only through [Live.Change].
func (l *Ledger) Live() *Live { return &Live{ledger: l, changed: make(chan struct{})} }

// Change lets f post records, and wakes the waiting readers.
func (l *Live) Change(f func(*Ledger)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.ledger)
	l.wake()
}

// wake notifies the waiting readers of a change. The caller holds mu.
func (l *Live) wake() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// View calls f with the state.
func (l *Live) View(f func(*fsm.State)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.ledger.State)
}

// Until returns once cond holds, or when ctx ends.
func (l *Live) Until(ctx context.Context, cond func(*fsm.State) bool) error {
	for {
		l.mu.Lock()
		ok, changed := cond(l.ledger.State), l.changed
		l.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}
