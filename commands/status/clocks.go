package status

import (
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/node/clock"
)

// markWrongClocks marks the verifiers and servers whose clocks differ from the verifiers' median.
// A node notices by itself that its clock is behind the ledger, but needs up to ten minutes to
// notice that it is ahead. This machine's own clock cancels out.
func (c *Cluster) markWrongClocks(responses map[string]response) {
	var offsets []time.Duration
	for _, a := range responses {
		if offset, ok := a.clockOffset(); ok && a.Role == config.RoleVerifier {
			offsets = append(offsets, offset)
		}
	}
	if len(offsets) < 3 { // fewer cannot outvote a wrong clock
		return
	}
	slices.Sort(offsets)
	median := offsets[len(offsets)/2]
	for i, n := range c.Nodes {
		offset, ok := responses[n.Path].clockOffset()
		if fault := clock.OffsetFault(offset - median); ok && fault != "" && n.Health == "ok" {
			c.Nodes[i].Health = fault
		}
	}
}

// clockOffset returns how far the node's clock was ahead of this machine's, and whether the node
// reported its time.
func (a response) clockOffset() (time.Duration, bool) {
	return time.UnixMilli(a.ClockMS).Sub(a.received), a.err == nil && a.ClockMS != 0
}
