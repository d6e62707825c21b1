// Package fanout calls several nodes concurrently, some of which may be slow or unresponsive.
package fanout

import (
	"context"
	"iter"
	"sync"
)

// Reply is the result of one call.
type Reply[V any] struct {
	From  int // index of the call
	Value V
	Err   error
}

// Ask calls ask concurrently for 0 to n-1 and yields the replies as they arrive. Leaving the
// loop cancels the remaining calls and waits for them, so each call must return when its context
// is done.
func Ask[V any](ctx context.Context, n int, ask func(ctx context.Context, i int) (V, error)) iter.Seq[Reply[V]] {
	return func(yield func(Reply[V]) bool) {
		var calls sync.WaitGroup
		defer calls.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		replies := make(chan Reply[V], n) // buffered, so that unread replies do not block
		for i := range n {
			calls.Go(func() {
				v, err := ask(ctx, i)
				replies <- Reply[V]{i, v, err}
			})
		}
		for range n {
			if !yield(<-replies) {
				return
			}
		}
	}
}
