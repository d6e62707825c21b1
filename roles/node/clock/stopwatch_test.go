package clock

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

func TestALimitDoesNotCountWhileItsStopwatchStandsStill(t *testing.T) {
	for _, still := range []time.Duration{0, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			ctx, stop := WithStopwatch(t.Context(), 15*time.Second, func() time.Duration { return max(time.Since(began)-still, 0) })
			defer stop()
			<-ctx.Done()
			must.Equal(t, time.Since(began), still+15*time.Second)
			must.Is(t, context.Cause(ctx), context.DeadlineExceeded)
		})
	}
}

func TestAStoppedLimitHasNotExpired(t *testing.T) {
	ctx, stop := WithStopwatch(t.Context(), time.Hour, func() time.Duration { return 0 })
	stop()
	must.Is(t, context.Cause(ctx), context.Canceled)
}
