package node

import (
	"testing"
	"testing/synctest"
	"time"

	"statnet/test/must"
)

// TestAReadEndsOnlyWhenItStalls has leaves arrive for an hour.
func TestAReadEndsOnlyWhenItStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		fetched := func() uint64 { return uint64(min(time.Since(began), time.Hour) / time.Minute) }
		must.Is(t, awaitStall(t.Context(), fetched), errStalled)
		must.Equal(t, time.Since(began), time.Hour+stallTimeout)
	})
}
