// Package fanout asks several nodes at once, of which some may be slow or silent.
package fanout

import (
	"context"
	"iter"
	"sync"
)

// Reply is what one call has returned.
type Reply[V any] struct {
	From  int // which of the calls
	Value V
	Err   error
}

// Ask calls ask for 0 to n-1 at once, and yields their replies as they come. A loop that is
// left cancels the calls that still run and waits for them: none outlives it, so each must
// end with its context.
func Ask[V any](ctx context.Context, n int, ask func(ctx context.Context, i int) (V, error)) iter.Seq[Reply[V]] {
	return func(yield func(Reply[V]) bool) {
		var calls sync.WaitGroup
		defer calls.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		replies := make(chan Reply[V], n) // room for those that nobody reads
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
