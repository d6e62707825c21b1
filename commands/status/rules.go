package status

import (
	"fmt"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/wire"
)

// outdatedHealth begins the health of a gateway whose build cannot follow the ledger.
const outdatedHealth = "too old for the ledger"

// findOutdated sets Newest and TooOld, and marks the gateways that cannot follow the ledger. A
// server that cannot follow it exits, so for nodes that say nothing themselves the verifiers'
// reports count.
func (c *Cluster) findOutdated(reports map[string]string) {
	c.Newest = fsm.Version
	for _, n := range c.Nodes {
		c.Newest = max(c.Newest, n.Rules)
	}
	for i, n := range c.Nodes {
		_, reported := reports[wire.RulesKnown+" "+n.Path]
		if n.Rules == 0 && reported || n.Rules != 0 && n.Rules < c.Newest {
			c.TooOld = append(c.TooOld, n.Path)
		}
		if n.Role == config.RoleGateway && n.Health == "ok" && n.Rules < c.Rules {
			c.Nodes[i].Health = outdatedHealth + ": it records, but neither answers nor commits"
		}
	}
}

// outdatedNote names every node that is too old, where rulesNote only says what the verifiers
// wait for.
func (c *Cluster) outdatedNote() string {
	if c.Waits == "" || len(c.TooOld) == 0 {
		return ""
	}
	return fmt.Sprintf("too old for rules %d: %s", c.Newest, strings.Join(c.TooOld, ", "))
}
