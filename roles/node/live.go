package node

import (
	"slices"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// ledger is the source of the current roster and time: a follower, or a verifier's own node.
type ledger interface {
	clock.Ledger
	View(func(*fsm.State))
}

// view is a copy of the ledger that is no longer followed.
type view struct {
	*chain.Follower
	size uint64
}

// Follow makes l the source of the current roster, which determines who may connect and which
// verifiers exist at which addresses. Before the call the roster is that of cluster.yaml, and
// the state that [OpenEnrolled] read applies for as long as it is newer. [Node.Follower] calls
// Follow; a verifier calls it with its own ledger.
func (n *Node) Follow(l ledger) {
	n.live.Store(&l)
	n.Clock.Follow(l)
}

// view calls fn with the longest ledger that this node knows, and reports whether there is one.
func (n *Node) view(fn func(*fsm.State)) (ok bool) {
	live, seen := n.live.Load(), n.seen.Load()
	if live != nil && seen != nil {
		(*live).View(func(s *fsm.State) { ok = s.Size() >= seen.size })
		if ok {
			n.seen.CompareAndSwap(seen, nil)
			seen = nil
		}
	}
	switch {
	case seen != nil:
		seen.View(fn)
	case live != nil:
		(*live).View(fn)
	default:
		return false
	}
	return true
}

// Live returns the current cluster: cluster.yaml with every ROSTER and the newest POLICY that
// this process has read. Callers must not modify it.
func (n *Node) Live() *config.Cluster {
	c := n.Cluster
	n.view(func(s *fsm.State) { c = s.Cluster() })
	return c
}

// Known reports whether the roster lists a node path. An unlisted node may not connect, whatever
// its certificate. A verifier also admits one that is leaving, until the handover is cosigned.
func (n *Node) Known(path string) (ok bool) {
	if !n.view(func(s *fsm.State) { ok = s.IsMember(path) }) {
		_, ok = n.Cluster.RecordKey(path)
	}
	return ok || n.isHandingOver(path)
}

// RaftID returns the id of the verifier at a Raft address. It uses the newest set of verifiers
// that has the address, even one that is not yet in force.
func (n *Node) RaftID(address string) (id string, ok bool) {
	for _, v := range n.Cluster.Verifiers {
		if v.Raft == address {
			id, ok = v.ID, true
		}
	}
	if v := n.findVerifier(func(v record.GenesisVerifier) bool { return v.Raft == address }); v != nil {
		return v.ID, true
	}
	return id, ok
}

// Verifier returns the client of a verifier, at its address in the newest set that has it, even
// one that is not yet in force.
func (n *Node) Verifier(id string) *wire.VerifierClient {
	if v := n.findVerifier(func(v record.GenesisVerifier) bool { return v.ID == id }); v != nil {
		n.Dialer.SetAddress(config.RoleVerifier+"/"+id, v.Address)
	}
	return n.Dialer.Verifier(id)
}

// findVerifier returns the matching entry from the newest set of verifiers that has one, or nil.
func (n *Node) findVerifier(is func(record.GenesisVerifier) bool) (found *record.GenesisVerifier) {
	n.view(func(s *fsm.State) {
		for _, r := range s.Rosters() {
			if i := slices.IndexFunc(r.Verifiers, is); i >= 0 {
				v := r.Verifiers[i]
				found = &v
			}
		}
	})
	return found
}

// Server returns the client of a server at its current address.
func (n *Node) Server(id string) *wire.ServerClient {
	if s, ok := n.Live().Server(id); ok {
		n.Dialer.SetAddress(config.RoleServer+"/"+id, s.Address)
	}
	return n.Dialer.Server(id)
}

// Issuer returns the client of the issuer that node.yaml names under renew.
func (n *Node) Issuer() *wire.IssuerClient {
	return n.issuerAt(n.Config.Renew).WithKeyID(n.Key.KeyID())
}

func (n *Node) issuerAt(r config.Renew) *wire.IssuerClient {
	n.Dialer.SetAddress(config.RoleOperator+"/"+r.Issuer, r.Address)
	return n.Dialer.Issuer(r.Issuer)
}

// current returns the current verifiers in roster order, with f and q. It also updates their
// addresses in the dialler.
func (v *Verifiers) current() (clients []*wire.VerifierClient, faulty, quorum int) {
	c := v.live()
	for _, m := range c.Verifiers {
		v.dialer.SetAddress(config.RoleVerifier+"/"+m.ID, m.Address)
		clients = append(clients, v.dialer.Verifier(m.ID))
	}
	return clients, c.F(), c.Q()
}
