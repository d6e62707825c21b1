package testkit

import "runtime"

// LiveHeap returns the bytes that are reachable. A test that calls it must not run in parallel.
func LiveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // the first leaves what is in pools
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
