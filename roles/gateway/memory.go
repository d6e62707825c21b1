package gateway

import (
	"os"
	"runtime/debug"
)

// minMemoryLimit leaves room for the proving keys and one proof. With less, the garbage collector
// would run all the time.
const minMemoryLimit = 150 << 20

// limitMemory sets the Go runtime's soft memory limit to half of the machine's RAM, unless
// GOMEMLIMIT sets one. Without a limit the heap grows to twice its live size, which is too much of a
// Raspberry Pi with 512 MB. A gateway on a larger machine does not reach the limit.
func limitMemory(ram func() (uint64, error)) {
	if total, err := ram(); err == nil && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(max(int64(total/2), minMemoryLimit))
	}
}
