package hcidev

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

func TestAwaitTimeout(t *testing.T) {
	always := []int{0, 1, 2, 3}
	for name, tt := range map[string]struct {
		chip     chip
		patience time.Duration
		want     time.Duration
		timeouts []int
	}{
		"the adapter has it":                 {chip{}, time.Hour, 0, nil},
		"root sets it":                       {chip{lacksUntil: 60}, time.Hour, 0, []int{0}},
		"the gateway waits for the watchdog": {chip{lacksUntil: 2, refuses: always}, time.Hour, 2 * time.Second, nil},
		"no watchdog runs":                   {chip{lacksUntil: 60, refuses: always}, time.Hour, 3 * time.Second, nil},
		"the caller gives up":                {chip{lacksUntil: 60, refuses: always}, time.Second, time.Second, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.patience)
				defer cancel()
				tt.chip.began = time.Now()
				awaitTimeout(ctx, &tt.chip)
				must.Equal(t, time.Since(tt.chip.began), tt.want)
				must.Equal(t, tt.chip.timeouts, tt.timeouts)
			})
		})
	}
}
