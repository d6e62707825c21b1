package config

import "slices"

// Roles of a node, as certificates, node paths and node.yaml spell them.
const (
	RoleGateway  = "gateway"
	RoleServer   = "server"
	RoleVerifier = "verifier"
	RoleQuerier  = "querier"
	RoleOperator = "operator"
)

// RoleOfficer is the prefix by which approvals name a data protection officer: "officer/dpo-1". No
// node has this role.
const RoleOfficer = "officer"

// N returns the number of verifiers.
func (c *Cluster) N() int { return len(c.Verifiers) }

// F returns the number of Byzantine verifiers that the ledger tolerates.
func (c *Cluster) F() int { return c.Ledger.Faulty }

// Q returns the number of signatures that form a quorum.
func (c *Cluster) Q() int { return c.Ledger.Quorum }

// Mode returns the ledger's guarantee. It is meaningful only for a valid cluster.
func (c *Cluster) Mode() Mode {
	mode, err := CheckQuorum(c.Ledger.FaultModel, c.N(), c.F(), c.Q())
	if err != nil {
		return ModeCrashOnly // the weakest guarantee
	}
	return mode
}

// FaultModel returns [Cluster.Mode] as outputs show it, such as "byzantine f=1, not live".
func (c *Cluster) FaultModel() string { return c.Mode().Describe(c.F()) }

// Verifier finds a verifier by id.
func (c *Cluster) Verifier(id string) (*Verifier, bool) {
	return find(c.Verifiers, func(v *Verifier) bool { return v.ID == id })
}

// Server finds a server by id.
func (c *Cluster) Server(id string) (*Server, bool) {
	return find(c.Servers, func(s *Server) bool { return s.ID == id })
}

// ServerOrSuccessor finds the server that has this id or, if that server was replaced, the one
// that holds its position now.
func (c *Cluster) ServerOrSuccessor(id string) (*Server, bool) {
	return find(c.Servers, func(s *Server) bool { return s.ID == id || slices.Contains(s.Predecessors, id) })
}

// Gateway finds a gateway by id.
func (c *Cluster) Gateway(id string) (*Gateway, bool) {
	return find(c.Gateways, func(g *Gateway) bool { return g.ID == id })
}

// PatientsAt returns the patients of a gateway, and none if the cluster does not have it. A gateway
// that enrolled later is absent from cluster.yaml and from the beginning of the ledger.
func (c *Cluster) PatientsAt(gateway string) []string {
	if g, ok := c.Gateway(gateway); ok {
		return g.Patients
	}
	return nil
}

// Admitted returns the patients whom a gateway holds now.
func (c *Cluster) Admitted() (patients []string) {
	for _, g := range c.Gateways {
		patients = append(patients, g.Patients...)
	}
	return patients
}

// Querier finds a querier by id.
func (c *Cluster) Querier(id string) (*Querier, bool) {
	return find(c.Queriers, func(q *Querier) bool { return q.ID == id })
}

// Operator finds an operator by id.
func (c *Cluster) Operator(id string) (*Operator, bool) {
	return find(c.Operators, func(o *Operator) bool { return o.ID == id })
}

// Cohort finds a cohort by id.
func (c *Cluster) Cohort(id string) (*Cohort, bool) {
	return find(c.Cohorts, func(h *Cohort) bool { return h.ID == id })
}

// Rules returns the policy's rules of one querier, in the file's order.
func (c *Cluster) Rules(querier string) []Rule {
	var rules []Rule
	for _, r := range c.Policy {
		if r.Querier == querier {
			rules = append(rules, r)
		}
	}
	return rules
}

// GatewayOf finds the gateway that holds a patient's beats.
func (c *Cluster) GatewayOf(patient string) (*Gateway, bool) {
	return find(c.Gateways, func(g *Gateway) bool { return slices.Contains(g.Patients, patient) })
}

// RecordKey returns the record key of a node path such as "gateway/gw-1".
func (c *Cluster) RecordKey(path string) (Hex, bool) {
	for _, m := range c.Members() {
		if m.Path() == path {
			return m.RecordKey, true
		}
	}
	return nil, false
}

// Member is one entry of the roster, whatever its role.
type Member struct {
	Role, ID  string
	Address   string // host:port of its API; "" for roles that only dial
	RecordKey Hex
}

// Path returns "role/id", the name of a node in records and certificates.
func (m Member) Path() string { return m.Role + "/" + m.ID }

// MemberIDs returns the ids of the [Cluster.Members] that have a role.
func (c *Cluster) MemberIDs(role string) (ids []string) {
	for _, m := range c.Members() {
		if m.Role == role {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// Members lists everyone in the roster who was not removed: verifiers, servers,
// gateways, queriers, operators, each in the file's order.
func (c *Cluster) Members() []Member {
	var out []Member
	for _, v := range c.Verifiers {
		out = append(out, Member{RoleVerifier, v.ID, v.Address, v.RecordKey})
	}
	for _, s := range c.Servers {
		out = append(out, Member{RoleServer, s.ID, s.Address, s.RecordKey})
	}
	for _, g := range c.Gateways {
		if !g.Removed {
			out = append(out, Member{RoleGateway, g.ID, "", g.RecordKey})
		}
	}
	for _, q := range c.Queriers {
		if !q.Removed {
			out = append(out, Member{RoleQuerier, q.ID, "", q.RecordKey})
		}
	}
	for _, o := range c.Operators {
		if !o.Removed {
			out = append(out, Member{RoleOperator, o.ID, "", o.RecordKey})
		}
	}
	return out
}

func find[T any](list []T, match func(*T) bool) (*T, bool) {
	for i := range list {
		if match(&list[i]) {
			return &list[i], true
		}
	}
	return nil, false
}
