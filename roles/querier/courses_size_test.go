package querier

import (
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestAWeekIsHeldAndStoredCompactly bounds the bytes for each patient. Unpacked, a week takes 230 kB in
// memory and 600 kB as JSON, and its part of the receipt 1.8 MB.
func TestAWeekIsHeldAndStoredCompactly(t *testing.T) {
	const patients, limit = 3, 100_000
	m, q := newMorning(t, false)
	for p := range m.states {
		m.states[p] = beating(m.L.LastEpoch()-stat.MaxCourse, stat.MaxCourse, false)
	}
	ask := courseAsk(q, "p-0001", "p-0003", "p-0005")
	ask.From = ask.To.Add(-7 * 24 * time.Hour)
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	if epochs := a.Result.ObservedSeconds.Count / stat.EpochSeconds; epochs < patients*2000 {
		t.Fatalf("the result has %d epochs, want a week of each patient", epochs)
	}
	files, err := filepath.Glob(filepath.Join(q.queryDir(a.Query.ID), "*"))
	must.OK(t, err)
	stored := 0
	for _, file := range files {
		if file != a.Receipt {
			stored += len(testkit.Read(t, file))
		}
	}
	with := testkit.LiveHeap()
	*a = Result{}
	held := with - testkit.LiveHeap()
	runtime.KeepAlive([]any{a, m, q})
	if held > patients*limit || stored > patients*limit {
		t.Errorf("the result holds %d bytes and stores %d, want at most %d each", held, stored, patients*limit)
	}
}
