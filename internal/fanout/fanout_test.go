package fanout

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestNoCallOutlivesTheLoop uses a loop that gets replies as they come and may exit after any. Call
// i of three takes 3-i hours, and a second to notice that it is cancelled.
func TestNoCallOutlivesTheLoop(t *testing.T) {
	for enough, want := range map[int]time.Duration{1: time.Hour + time.Second, 2: 2*time.Hour + time.Second, 4: 3 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var ended atomic.Int32
			var from []int
			start := time.Now()
			for r := range Ask(t.Context(), 3, func(ctx context.Context, i int) (int, error) {
				defer ended.Add(1)
				select {
				case <-time.After(time.Duration(3-i) * time.Hour):
				case <-ctx.Done():
					time.Sleep(time.Second) // virtual
				}
				return 10 * i, ctx.Err()
			}) {
				if r.Value != 10*r.From || r.Err != nil {
					t.Errorf("reply %+v", r)
				}
				if from = append(from, r.From); len(from) == enough {
					break
				}
			}
			if took := time.Since(start); ended.Load() != 3 || took != want || !slices.Equal(from, []int{2, 1, 0}[:min(enough, 3)]) {
				t.Errorf("%d are enough: replies %v, %d calls ended after %v; want 3 after %v", enough, from, ended.Load(), took, want)
			}
		})
	}
}
