package config

import (
	"fmt"
	"slices"
	"strings"
)

// WithVerifiers returns a copy of the cluster with another list of verifiers, of which f may be
// Byzantine and q form a quorum. It validates the result; errors are [Problems].
func (c *Cluster) WithVerifiers(verifiers []Verifier, f, q int) (*Cluster, error) {
	out := c.clone()
	out.Verifiers = slices.Clone(verifiers)
	out.Ledger.Faulty, out.Ledger.Quorum = f, q
	return out.validated()
}

// WithMembers returns a copy of the cluster after removing and then adding gateways, queriers,
// operators and officers. A member in both lists gets a new key. A removed gateway's patients stay
// in their cohorts, but no gateway answers for them. A new gateway has no patients until a policy
// document assigns some.
func (c *Cluster) WithMembers(added []Member, removed []string) (*Cluster, error) {
	out := c.clone()
	for _, path := range removed {
		if !out.lists(path) {
			return nil, fmt.Errorf("%s is not in the roster", path)
		}
		_, gone, err := out.memberEntry(path)
		if err != nil {
			return nil, err
		}
		*gone = true
	}
	for _, m := range added {
		if out.lists(m.Path()) {
			return nil, fmt.Errorf("%s is in the roster already", m.Path())
		}
		key, gone, err := out.memberEntry(m.Path())
		if err != nil {
			return nil, err
		}
		*gone, *key = false, slices.Clone(m.RecordKey)
	}
	return out.validated()
}

// lists reports whether path names a node of the roster or an officer in force.
func (c *Cluster) lists(path string) bool {
	_, isNode := c.RecordKey(path)
	return isNode || slices.ContainsFunc(c.OfficersInForce(), func(o Officer) bool { return o.Path() == path })
}

// WithServerAt returns a copy of the cluster in which the server at path, such as "server/s1", has
// another address.
func (c *Cluster) WithServerAt(path, address string) (*Cluster, error) {
	out := c.clone()
	role, id, _ := strings.Cut(path, "/")
	s, ok := out.Server(id)
	if !ok || role != RoleServer {
		return nil, fmt.Errorf("%s: is not a server", path)
	}
	s.Address = address
	return out.validated()
}

// WithServerReplaced returns the cluster in which next has the position and the gateways of the
// server with the id old. An id is never used twice, so policy documents may go on naming old.
func (c *Cluster) WithServerReplaced(old string, next Server) (*Cluster, error) {
	out := c.clone()
	s, ok := out.ServerOrSuccessor(old)
	switch _, used := out.ServerOrSuccessor(next.ID); {
	case !ok:
		return nil, fmt.Errorf("server/%s is not in the roster", old)
	case s.ID != old:
		return nil, fmt.Errorf("server/%s was already replaced; server/%s holds its position", old, s.ID)
	case used:
		return nil, fmt.Errorf("server/%s is or was in the roster; a replacement needs a new id", next.ID)
	}
	next.Predecessors = slices.Concat(s.Predecessors, []string{old})
	*s = next
	for i := range out.Gateways {
		if out.Gateways[i].Server == old {
			out.Gateways[i].Server = next.ID
		}
	}
	return out.validated()
}

// WithProofs returns a copy of the cluster with other proof keys.
func (c *Cluster) WithProofs(manifest Hex, system string) *Cluster {
	out := c.clone()
	out.Proofs = Proofs{Manifest: slices.Clone(manifest), System: system}
	return out
}

func (c *Cluster) validated() (*Cluster, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	return c, nil
}

// clone copies the lists that the changes above modify. Raw and Digest are kept, because they
// identify the file with which the ledger began.
func (c *Cluster) clone() *Cluster {
	out := *c
	out.Servers = slices.Clone(c.Servers)
	out.Gateways = slices.Clone(c.Gateways)
	out.Queriers = slices.Clone(c.Queriers)
	out.Operators = slices.Clone(c.Operators)
	out.Officers = slices.Clone(c.Officers)
	return &out
}

// memberEntry returns the fields of a member that a ROSTER of kind 1 may change. It adds an entry for
// a member that has never been in the roster.
func (c *Cluster) memberEntry(path string) (key *Hex, removed *bool, err error) {
	switch role, id, _ := strings.Cut(path, "/"); role {
	case RoleGateway:
		g := findOrAdd(&c.Gateways, c.Gateway, id, Gateway{ID: id, Server: c.Servers[0].ID})
		return &g.RecordKey, &g.Removed, nil
	case RoleQuerier:
		q := findOrAdd(&c.Queriers, c.Querier, id, Querier{ID: id})
		return &q.RecordKey, &q.Removed, nil
	case RoleOperator:
		o := findOrAdd(&c.Operators, c.Operator, id, Operator{ID: id})
		return &o.RecordKey, &o.Removed, nil
	case RoleOfficer:
		o := findOrAdd(&c.Officers, c.officer, id, Officer{ID: id})
		return &o.RecordKey, &o.Removed, nil
	}
	return nil, nil, fmt.Errorf("%s: only gateways, queriers, operators and officers can be added or removed individually", path)
}

func (c *Cluster) officer(id string) (*Officer, bool) {
	return find(c.Officers, func(o *Officer) bool { return o.ID == id })
}

func findOrAdd[T any](list *[]T, find func(id string) (*T, bool), id string, fresh T) *T {
	if found, ok := find(id); ok {
		return found
	}
	*list = append(*list, fresh)
	return &(*list)[len(*list)-1]
}
