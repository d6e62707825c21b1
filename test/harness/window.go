//go:build e2e

package harness

import (
	"time"

	"statnet/roles/querier"
	"statnet/stat"
)

// Epoch is the time that one commitment covers.
const Epoch = stat.EpochSeconds * time.Second

// Latest is the window that --window means now, as flags that keep their meaning, and its end. That
// flag moves on every five minutes.
func Latest(length time.Duration) (flags []string, to time.Time) {
	to = time.Now().Add(-querier.EpochDelay).Truncate(Epoch).UTC()
	return Between(to.Add(-length), to), to
}

// Between returns the flags of the window [from, to).
func Between(from, to time.Time) []string {
	return []string{"--from", from.Format(time.RFC3339), "--to", to.Format(time.RFC3339)}
}
