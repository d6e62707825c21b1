package status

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
		if fsm.IsOlder(c.Newest, n.Rules) {
			c.Newest = n.Rules
		}
	}
	for i, n := range c.Nodes {
		_, reported := reports[wire.RulesKnown+" "+n.Path]
		if n.Rules == 0 && reported || n.Rules != 0 && fsm.IsOlder(n.Rules, c.Newest) {
			c.TooOld = append(c.TooOld, n.Path)
		}
		switch {
		case n.Role != config.RoleGateway || n.Health != "ok" || c.Rules == 0:
		case fsm.IsOlder(n.Rules, c.Rules):
			c.Nodes[i].Health = wire.GatewayTooOld
		case fsm.IsOlder(c.Rules, n.Rules) && fsm.TallyRecords.In(n.Rules): // a released server does not pass the gateway's own report on
			c.Nodes[i].Health = wire.GatewayTooNew(c.Rules)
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
