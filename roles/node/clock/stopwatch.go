package clock

import (
	"context"
	"sync"
	"time"
)

// Bounds of the pause between two looks at a stopwatch.
const (
	leastPause   = 100 * time.Millisecond
	longestPause = 10 * time.Second
)

// WithStopwatch is like [context.WithTimeout], but measures limit with elapsed, which may stand still or start again. When the
// limit ends the context, its [context.Cause] is [context.DeadlineExceeded].
func WithStopwatch(parent context.Context, limit time.Duration, elapsed func() time.Duration) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	var watching sync.WaitGroup
	watching.Go(func() {
		for left := limit; left > 0; left = limit - elapsed() {
			if !Sleep(ctx, min(max(left, leastPause), longestPause)) {
				return
			}
		}
		cancel(context.DeadlineExceeded)
	})
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}
}
