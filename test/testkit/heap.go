package testkit

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// LiveHeap returns the bytes that are reachable. A test that calls it must not run in parallel.
func LiveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // the first leaves what is in pools
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// PeakMemory runs f, and returns the most bytes that the Go runtime held meanwhile. Pages of mapped files, which the system
// may drop, do not count. Nothing else may run in the process.
func PeakMemory(f func()) (peak int64) {
	debug.FreeOSMemory()
	done := make(chan struct{})
	var sampler sync.WaitGroup
	sampler.Go(func() {
		samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		for tick := time.Tick(5 * time.Millisecond); ; {
			metrics.Read(samples)
			peak = max(peak, int64(samples[0].Value.Uint64()-samples[1].Value.Uint64()))
			select {
			case <-tick:
			case <-done:
				return
			}
		}
	})
	defer sampler.Wait()
	defer close(done)
	f()
	return
}
