package founding

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"statnet/config"
	"statnet/crypto/pki"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
)

// Machine is the entries of a plan that have the same host, or one entry without a host.
type Machine struct {
	Name     string          // the host, or else the id of the entry
	Nodes    []config.Member // without keys; the machine's token names the first
	Officers []string        // ids

	listeners     []string // the addresses at which the others reach its nodes
	hasHost       bool
	isCoordinator bool
}

// MachinesOf groups the entries of a ward, with the coordinator first.
func MachinesOf(w *config.Ward) ([]Machine, error) {
	issuer := w.Operators[0]
	if issuer.Address == "" || issuer.EnrolAddress == "" {
		return nil, fmt.Errorf("operators[0].host: required, because the machine of %s coordinates the founding, e.g. host: admin.home.lan", issuer.ID)
	}
	var g grouping
	coordinator := g.at(cmp.Or(issuer.Host, config.HostOf(issuer.Address)))
	coordinator.isCoordinator, coordinator.listeners = true, []string{issuer.Address, issuer.EnrolAddress}
	for _, v := range w.Verifiers {
		g.add(config.RoleVerifier, v.ID, cmp.Or(v.Host, config.HostOf(v.Address)), v.Address, v.Raft)
	}
	for _, s := range w.Servers {
		g.add(config.RoleServer, s.ID, cmp.Or(s.Host, config.HostOf(s.Address)), s.Address)
	}
	for _, gateway := range w.Gateways {
		g.add(config.RoleGateway, gateway.ID, gateway.Host)
	}
	for _, q := range w.Queriers {
		g.add(config.RoleQuerier, q.ID, q.Host)
	}
	for _, o := range w.Operators {
		g.add(config.RoleOperator, o.ID, cmp.Or(o.Host, config.HostOf(o.Address)))
	}
	for _, o := range w.Officers {
		m := g.at(cmp.Or(o.Host, coordinator.Name))
		m.Officers = append(m.Officers, o.ID)
	}
	return g.checked()
}

// MachinesNow groups the members of a roster. Those that the founding of a ward's folder has put on one machine stay
// together, and any other is a machine by itself.
func MachinesNow(ward string, roster *config.Cluster) (machines []Machine) {
	founded := foundersIn(ward)
	for _, member := range roster.Members() {
		m := Machine{Name: member.ID}
		if at := slices.IndexFunc(founded, func(m Machine) bool { return m.has(member.ID) }); at >= 0 {
			m = founded[at]
			m.Nodes = nil
		}
		at := slices.IndexFunc(machines, func(other Machine) bool { return other.Name == m.Name })
		if at < 0 {
			at, machines = len(machines), append(machines, m)
		}
		machines[at].Nodes = append(machines[at].Nodes, member)
	}
	return machines
}

// foundersIn returns the machines of the founding that has made a folder of statnet up, and nil for any other folder.
func foundersIn(dir string) []Machine {
	w, err := config.ReadWard(filepath.Join(dir, nodeconfig.OriginalFile)) // what a new cluster's file must say does not apply
	if dir == "" || err != nil || !w.IsFounding() {
		return nil
	}
	machines, _ := MachinesOf(w)
	return machines
}

// grouping collects machines in the order in which entries name them.
type grouping []*Machine

// at returns the machine of a host.
func (g *grouping) at(host string) *Machine {
	host = strings.ToLower(host)
	for _, m := range *g {
		if m.hasHost && m.Name == host {
			return m
		}
	}
	m := &Machine{Name: host, hasHost: true}
	*g = append(*g, m)
	return m
}

func (g *grouping) add(role, id, host string, listeners ...string) {
	node := config.Member{Role: role, ID: id}
	if host == "" {
		*g = append(*g, &Machine{Name: id, Nodes: []config.Member{node}})
		return
	}
	m := g.at(host)
	m.Nodes, m.listeners = append(m.Nodes, node), append(m.listeners, listeners...)
}

func (g grouping) checked() (machines []Machine, err error) {
	for _, m := range g {
		switch {
		case config.CheckAddress(net.JoinHostPort(m.Name, "1")) != nil: // the name becomes that of a file
			return nil, fmt.Errorf("host %q: is not the name or address of a machine", m.Name)
		case slices.ContainsFunc(machines, func(other Machine) bool { return other.Name == m.Name }):
			return nil, fmt.Errorf("%s: is both a host and the id of an entry without a host", m.Name)
		case len(m.Nodes) == 0:
			return nil, fmt.Errorf("host %s: has only officers; give it an operator too, who files their approvals", m)
		case m.HasWardFolder() && m.Count(config.RoleOperator) == 0:
			return nil, fmt.Errorf("host %s: has several entries, so it needs an operator, as whom statnet up follows the ledger", m)
		}
		machines = append(machines, *m)
	}
	return machines, nil
}

// HasWardFolder reports whether the machine keeps its entries in a folder of `statnet up`. Any other
// machine has the folder of one node.
func (m Machine) HasWardFolder() bool { return m.isCoordinator || len(m.Nodes)+len(m.Officers) > 1 }

// Count returns how many of the machine's nodes have a role.
func (m Machine) Count(role string) (n int) {
	for _, node := range m.Nodes {
		if node.Role == role {
			n++
		}
	}
	return n
}

// runsCluster reports whether the machine has a node that the cluster may need in order to start.
func (m Machine) runsCluster() bool {
	return m.Count(config.RoleVerifier)+m.Count(config.RoleServer) > 0
}

// String returns the name and, unless that is one, the ids: "b.example (v2 s2 op-b)".
func (m Machine) String() string {
	if !m.hasHost {
		return m.Name
	}
	var ids []string
	for _, n := range m.Nodes {
		ids = append(ids, n.ID)
	}
	return m.Name + " (" + strings.Join(append(ids, m.Officers...), " ") + ")"
}

func (m Machine) has(id string) bool {
	return slices.ContainsFunc(m.Nodes, func(n config.Member) bool { return n.ID == id })
}

// MachineOf returns the machine that a token invites.
func (p *Plan) MachineOf(t *pki.Token) (Machine, error) {
	for _, m := range p.Machines[1:] {
		if p.identity(m.Nodes[0]) == t.Identity {
			return m, nil
		}
	}
	return Machine{}, cli.Usagef("ask the coordinator for the current file and token, or omit -f to join a running cluster",
		"%s: differs from the coordinator's copy: the token is for %s of %s, with which no other machine of this file begins",
		p.File, t.Identity.Path(), t.Identity.Cluster)
}

func (p *Plan) identity(n config.Member) pki.Identity {
	return pki.Identity{Cluster: p.Ward.Name, Role: n.Role, ID: n.ID}
}
