package health

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// findOutdated sets Newest and TooOld, and marks the gateways whose build does not match the
// ledger's protocol version. A server that is too old exits, so the verifiers' reports stand in for
// nodes that do not respond.
func (c *Cluster) findOutdated(reports map[string]string) {
	c.Newest = fsm.Version
	for _, n := range c.Nodes {
		if fsm.IsOlder(c.Newest, n.Protocol) {
			c.Newest = n.Protocol
		}
	}
	for i, n := range c.Nodes {
		_, reported := reports[wire.ProtocolKnown+" "+n.Path]
		if n.Protocol == 0 && reported || n.Protocol != 0 && fsm.IsOlder(n.Protocol, c.Newest) {
			c.TooOld = append(c.TooOld, n.Path)
		}
		switch {
		case n.Role != config.RoleGateway || !n.OK() || c.Protocol == 0:
		case fsm.IsOlder(n.Protocol, c.Protocol):
			c.Nodes[i].Health = wire.GatewayTooOld
		case fsm.IsOlder(c.Protocol, n.Protocol) && fsm.TallyRecords.In(n.Protocol): // a released server does not pass the gateway's own report on
			c.Nodes[i].Health = wire.GatewayTooNew(c.Protocol)
		}
	}
}

// outdatedNote names every node that is too old, for the case that protocolNote only says what the
// verifiers are waiting for.
func (c *Cluster) outdatedNote() string {
	if c.Waits == "" || len(c.TooOld) == 0 {
		return ""
	}
	return fmt.Sprintf("too old for protocol version %d: %s", c.Newest, strings.Join(c.TooOld, ", "))
}
