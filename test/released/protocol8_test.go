package released

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/must"
)

// TestProtocol8IsFrozen replays the ledgers of 2e14dd07, and restores the states that it stored.
func TestProtocol8IsFrozen(t *testing.T) {
	proven := restoreState(t, unpack(t, provenStudy), "dr-a")
	must.Equal(t, proven.ProtocolVersion(), 8)
	must.Equal(t, proven.ProofSystem(), record.ProofAllIntervals)
	must.Equal(t, proven.AllFrom(), 0)

	upgraded := restoreState(t, unpack(t, upgradedWard), "dr-a")
	must.Equal(t, upgraded.ProtocolVersion(), 8)
	must.Equal(t, time.Unix(int64(upgraded.AllFrom()), 0).UTC(), time.Date(2027, 1, 5, 14, 15, 0, 0, time.UTC))
}
