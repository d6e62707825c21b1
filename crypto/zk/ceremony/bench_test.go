//go:build linux

package ceremony

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"statnet/test/must"
)

func resourceUse(b *testing.B) (cpu time.Duration, peakBytes float64) {
	var u syscall.Rusage
	must.OK(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()), float64(u.Maxrss) * 1024
}

// BenchmarkCeremony runs the ceremony of three servers and four verifiers on the real circuits, with a folder for each node and
// without a network. Every step of a node compiles the circuits, as its process would. The peak memory is that of the whole
// process, so run this benchmark alone.
func BenchmarkCeremony(b *testing.B) {
	for b.Loop() {
		r := newRelay(b, Full, "server/s1", "server/s2", "server/s3", "verifier/v1", "verifier/v2", "verifier/v3", "verifier/v4")
		metrics := map[string]float64{}
		r.step = func(name string, do func()) {
			debug.FreeOSMemory() // the previous step's process would have ended
			before, _ := resourceUse(b)
			began := time.Now()
			do()
			wall := time.Since(began)
			after, peak := resourceUse(b)
			b.Logf("%s: %.1f s, %.1f s of CPU time", name, wall.Seconds(), (after - before).Seconds())
			metrics["wall-s"] += wall.Seconds()
			metrics["cpu-s"] += (after - before).Seconds()
			metrics[name+"-cpu-s"] += (after - before).Seconds()
			metrics["memory-MB"] = peak / 1e6
			for unit, dir := range map[string]string{"disk-MB": "", "coordinator-disk-MB": "coordinator"} {
				metrics[unit] = max(metrics[unit], megabytes(b, filepath.Join(r.root, dir)))
			}
		}
		r.takeTurns(func() {})
		manifests := map[Hash]bool{}
		for _, m := range r.ms {
			manifests[r.seal(m)] = true
			for _, phase := range []string{"phase1", "phase2"} { // a node keeps only the keys
				must.OK(b, os.RemoveAll(filepath.Join(r.root, m.path, phase)))
			}
		}
		must.Equal(b, len(manifests), 1)
		for unit, value := range metrics {
			b.ReportMetric(value, unit)
		}
	}
}

func megabytes(b *testing.B, dir string) (sum float64) {
	for _, size := range listFiles(b, dir) {
		sum += float64(size) / 1e6
	}
	return sum
}
