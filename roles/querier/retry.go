package querier

import (
	"context"
	"time"

	"statnet/roles/node/clock"
)

// The pause between retries doubles from firstPause to longestPause.
const (
	firstPause   = 200 * time.Millisecond
	longestPause = 5 * time.Second
)

// retry repeats f, with pauses, until it succeeds, ctx ends, or the next try would
// begin more than limit after the first. The error is that of the last try.
func retry[T any](ctx context.Context, limit time.Duration, f func() (T, error)) (T, error) {
	began := time.Now()
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		v, err := f()
		if err == nil || time.Since(began)+pause > limit {
			return v, err
		}
		if !clock.Sleep(ctx, pause) {
			return v, err
		}
	}
}
