package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node"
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
		if n.Protocol == 0 && reported {
			c.leftBehind = append(c.leftBehind, n.Path)
		}
		if n.Protocol == 0 && reported || c.showsOlderBuild(n) {
			c.TooOld = append(c.TooOld, n.Path)
		}
		switch {
		case n.Role != config.RoleGateway || !n.OK() || c.Protocol == 0:
		case fsm.IsOlder(n.Protocol, c.Protocol):
			c.Nodes[i].Health = wire.GatewayTooOld
		case !fsm.IsUnserved(c.Protocol):
		case fsm.IsOlder(c.Protocol, n.Protocol) && fsm.TallyRecords.In(n.Protocol): // a released server does not pass the gateway's own report on
			c.Nodes[i].Health = wire.GatewayTooNew(c.Protocol)
		}
	}
}

// showsOlderBuild reports whether a node's own claim is older than Newest. A gateway that can serve
// the ledger is not judged by an older server or by an older build of this command, because neither
// learns of its newer version.
func (c *Cluster) showsOlderBuild(n Node) bool {
	if n.Protocol == 0 || !fsm.IsOlder(n.Protocol, c.Newest) {
		return false
	}
	if n.Role != config.RoleGateway || node.IsTooOld(n.Protocol, c.Protocol) {
		return true
	}
	if fsm.IsUnknown(c.Newest) {
		return false
	}
	return !slices.Contains(c.TooOld, config.RoleServer+"/"+n.Detail[attachedTo]) // servers come first
}

// findAwaited completes TooOld and Waits with the members for which any verifier waits. Each verifier
// knows only the calls that it has got.
func (c *Cluster) findAwaited(members []config.Member, seen *gatewayReports) {
	if !c.isUpgradePending() {
		return
	}
	var awaited node.Awaited
	for _, m := range members {
		if slices.Contains(c.TooOld, m.Path()) {
			awaited.TooOld = append(awaited.TooOld, m.Path())
		} else {
			awaited.AddFrom(seen.details, m.Path())
		}
	}
	if !awaited.IsEmpty() {
		c.TooOld, c.Waits = awaited.TooOld, awaited.Describe(c.Newest)+". "+adviseAbout(awaited, seen.unheardBy(awaited.Unheard))
	}
}

// noteUnheard records if a verifier reports, with one entry of its detail, that it has not heard from a node.
func (s *gatewayReports) noteUnheard(verifier, key, value string) {
	path, isAwaited := strings.CutPrefix(key, wire.ProtocolAwaited)
	if isAwaited && value == node.AwaitedUnheard {
		s.unheard[verifier] = append(s.unheard[verifier], path)
	}
}

// unheardBy returns the ids of the verifiers that have not heard from one of the given nodes.
func (s *gatewayReports) unheardBy(paths []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.unheard)), func(id string) bool {
		return !slices.ContainsFunc(s.unheard[id], func(p string) bool { return slices.Contains(paths, p) })
	})
}

// withAwaited adds the awaited nodes that members lacks. A verifier's status lists no queriers or
// operators, so only those of cluster.yaml are known.
func withAwaited(members []config.Member, reports map[string]string) []config.Member {
	for _, key := range slices.Sorted(maps.Keys(reports)) {
		path, isAwaited := strings.CutPrefix(key, wire.ProtocolAwaited)
		isListed := slices.ContainsFunc(members, func(m config.Member) bool { return m.Path() == path })
		if role, id, _ := strings.Cut(path, "/"); isAwaited && !isListed {
			members = append(members, config.Member{Role: role, ID: id})
		}
	}
	return members
}

// isUpgradePending reports whether the ledger answers queries, but a newer version is known.
func (c *Cluster) isUpgradePending() bool {
	return !fsm.IsUnserved(c.Protocol) && fsm.IsOlder(c.Protocol, c.Newest)
}

// adviseAbout returns what ends the wait for some nodes. The given verifiers have not heard from some of them.
func adviseAbout(awaited node.Awaited, verifiers []string) string {
	paths := slices.Concat(awaited.TooOld, awaited.Unheard)
	if len(paths) == 0 {
		return "This wait pauses no query, and ends by itself."
	}
	advice := "This wait pauses no query. Install the newest statnet on those machines, in any order, and restart their services"
	hasRole := func(role string) bool {
		return slices.ContainsFunc(paths, func(p string) bool { return strings.HasPrefix(p, role+"/") })
	}
	if hasRole(config.RoleQuerier) || hasRole(config.RoleOperator) {
		advice += ". A doctor or an operator counts as updated once her older services have stopped and she has run statnet status with it"
	}
	if len(awaited.Unheard) > 0 {
		advice += ". A node that is not heard from must run, and reach every verifier (not reached: " + node.ListIDs(verifiers) + ")"
	}
	if slices.ContainsFunc(awaited.Unheard, func(p string) bool { return strings.HasPrefix(p, config.RoleQuerier+"/") }) {
		advice += ". Remove a retired watch from the roster"
	}
	if hasRole(config.RoleGateway) {
		advice += ". Update a gateway rather than remove it: a removed gateway takes its recordings with it"
	}
	return advice + "."
}

// outdatedNote names every node that is too old, for the case that protocolNote only says what the
// verifiers are waiting for.
func (c *Cluster) outdatedNote() string {
	if c.Waits == "" || len(c.TooOld) == 0 || c.isUpgradePending() {
		return ""
	}
	return fmt.Sprintf("too old for protocol version %d: %s", c.Newest, strings.Join(c.TooOld, ", "))
}
