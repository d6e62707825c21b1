package proofkeys

import (
	"os"
	"runtime/debug"

	"statnet/crypto/zk"
)

// proverGCPercent is the GOGC of a process that holds proving keys.
const proverGCPercent = 66

// limitHeapGrowth lowers the garbage collector's goal once the proving keys of these circuits are
// loaded, and releases the memory that loading took. The keys are then most of the heap. They have
// no pointers, so they cost a collection little, but by default the heap would grow to twice their size.
func limitHeapGrowth(loaded []zk.Circuit, areTestKeys bool) {
	switch {
	case len(loaded) == 0:
	case areTestKeys: // their circuits have yet to be compiled, which makes much garbage
	case os.Getenv("GOGC") != "":
	default:
		debug.SetGCPercent(proverGCPercent)
		debug.FreeOSMemory()
	}
}
