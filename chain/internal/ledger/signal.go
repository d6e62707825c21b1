package ledger

import (
	"context"
	"sync"
	"time"
)

// Signal wakes any number of waiters. The zero value is ready.
type Signal struct {
	mu sync.Mutex
	ch chan struct{}
}

// Next returns a channel that the next broadcast closes.
func (s *Signal) Next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch == nil {
		s.ch = make(chan struct{})
	}
	return s.ch
}

// Broadcast wakes all current waiters.
func (s *Signal) Broadcast() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch != nil {
		close(s.ch)
		s.ch = nil
	}
}

// Wait blocks until change or timer fires, and returns false if ctx ends first.
// Either channel may be nil.
func Wait(ctx context.Context, change <-chan struct{}, timer <-chan time.Time) bool {
	select {
	case <-change:
	case <-timer:
	case <-ctx.Done():
		return false
	}
	return true
}
