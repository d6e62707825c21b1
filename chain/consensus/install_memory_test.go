package consensus

import (
	"cmp"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"testing"
	"time"

	"statnet/chain/note"
	"statnet/test/level"
	"statnet/test/must"
)

// TestInstallNeedsFlatMemory installs $LEAVES staged leaves, by default those of half a year of 30 beds.
func TestInstallNeedsFlatMemory(t *testing.T) {
	level.SkipUnlessLong(t, "writes hundreds of megabytes")
	count, err := strconv.Atoi(cmp.Or(os.Getenv("LEAVES"), "200000"))
	must.OK(t, err)
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	repair := func(b *backlog) error {
		r := &repairer{n: b.n, done: &RepairReport{}}
		return r.buildLedger(b.staged, b.m, note.Signed{})
	}
	for name, install := range map[string]func(*backlog) error{"new": (*backlog).install, "repaired": repair} {
		t.Run(name, func(t *testing.T) {
			b := stageBacklog(t, t.TempDir(), count)
			before, peak := peakOf(func() { err = install(b) })
			must.OK(t, err)
			t.Logf("%d leaves: from %d MB to a peak of %d MB, without mapped files", count, before/1e6, peak/1e6)
			if peak-before > 250e6 {
				t.Error("want at most 250 MB more")
			}
			must.OK(t, b.n.replica.Close())
			must.Equal(t, inspectLedger(t, b.n.replica.Path), ledgerFile{Leaves: b.m.Size})
		})
	}
}

// peakOf returns the memory that the Go runtime held before f, and the most during it.
func peakOf(f func()) (before, peak uint64) {
	held := func() uint64 {
		s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		metrics.Read(s)
		return s[0].Value.Uint64() - s[1].Value.Uint64()
	}
	debug.FreeOSMemory()
	before = held()
	done := make(chan struct{})
	go func() { defer close(done); f() }()
	for poll := time.Tick(50 * time.Millisecond); ; {
		select {
		case <-done:
			return before, max(before, peak, held())
		case <-poll:
			peak = max(peak, held())
		}
	}
}
