package querier

import (
	"runtime"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// TestAWeekIsHeldCompactly bounds the bytes for each patient. Unpacked, a week takes 230 kB in
// memory, and its part of the receipt 1.8 MB.
func TestAWeekIsHeldCompactly(t *testing.T) {
	level.SkipIfQuick(t)
	const patients, limit = 3, 100_000
	m, q := newTrends(t, false)
	for p := range m.States {
		m.States[p] = queriertest.Beating(m.L.LastEpoch()-stat.MaxTrend, stat.MaxTrend, false)
	}
	ask := trendAsk(q, "p-0001", "p-0003", "p-0005")
	ask.From = ask.To.Add(-7 * 24 * time.Hour)
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	if epochs := a.Result.ObservedSeconds.Count / stat.EpochSeconds; epochs < patients*2000 {
		t.Fatalf("the result has %d epochs, want a week of each patient", epochs)
	}
	with := testkit.LiveHeap()
	*a = Result{}
	held := with - testkit.LiveHeap()
	runtime.KeepAlive([]any{a, m, q})
	if held > patients*limit {
		t.Errorf("the result holds %d bytes, want at most %d", held, patients*limit)
	}
}
