package wire

// History is what a gateway without proofs reports about the age of its heartbeats. Proofs begin by
// themselves only where they can cover all of them.
type History uint32

// The values of [History]. They cross the wire, so they must not change.
const (
	HistoryUnknown  History = iota // the gateway is still importing
	HistoryProvable                // every heartbeat can still be proven
	HistoryTooOld
)
