package node

import (
	"slices"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/node/clock"
	"statnet/wire"
)

// ledger is where a process reads the roster in force, and the time: its follower,
// or a verifier's own node.
type ledger interface {
	clock.Ledger
	View(func(*fsm.State))
}

// view is a copy of the ledger that is followed no more.
type view struct {
	*chain.Follower
	size uint64
}

// Follow makes the roster that l has the one that counts here: who may connect,
// which verifiers there are, where they are. Until then it is cluster.yaml's, or
// what OpenEnrolled read, for as long as that is more. Follower calls it; a
// verifier does, with its own ledger.
func (n *Node) Follow(l ledger) {
	n.live.Store(&l)
	n.Clock.Follow(l)
}

// view calls fn with the largest ledger known here, if there is any.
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

// Live is the cluster in force: cluster.yaml with every ROSTER and the newest
// POLICY that this process has read. Read only.
func (n *Node) Live() *config.Cluster {
	c := n.Cluster
	n.view(func(s *fsm.State) { c = s.Cluster() })
	return c
}

// Known reports whether the roster lists a node path: who is not listed may not
// connect, whatever certificate it has.
func (n *Node) Known(path string) (ok bool) {
	if !n.view(func(s *fsm.State) { ok = s.Known(path) }) {
		_, ok = n.Cluster.RecordKey(path)
	}
	return ok
}

// RaftID names the verifier behind a raft address: of the newest list that has
// it, be it in force yet or not.
func (n *Node) RaftID(address string) (id string, ok bool) {
	for _, v := range n.Cluster.Verifiers {
		if v.Raft == address {
			id, ok = v.ID, true
		}
	}
	if v := n.newest(func(v record.GenesisVerifier) bool { return v.Raft == address }); v != nil {
		return v.ID, true
	}
	return id, ok
}

// Verifier is the client of a verifier of the newest list that has it, be it in
// force yet or not.
func (n *Node) Verifier(id string) *wire.VerifierClient {
	if v := n.newest(func(v record.GenesisVerifier) bool { return v.ID == id }); v != nil {
		n.Dialer.SetAddress(config.RoleVerifier+"/"+id, v.Address)
	}
	return n.Dialer.Verifier(id)
}

// newest is the entry of a verifier in the newest list that has it; nil if none has.
func (n *Node) newest(is func(record.GenesisVerifier) bool) (found *record.GenesisVerifier) {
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

// Server is the client of a server where it is now.
func (n *Node) Server(id string) *wire.ServerClient {
	if s, ok := n.Live().Server(id); ok {
		n.Dialer.SetAddress(config.RoleServer+"/"+id, s.Address)
	}
	return n.Dialer.Server(id)
}

// current lists the verifiers in force, in roster order, and tells the dialler
// where they are.
func (v *Verifiers) current() (clients []*wire.VerifierClient, faulty, quorum int) {
	c := v.live()
	for _, m := range c.Verifiers {
		v.dialer.SetAddress(config.RoleVerifier+"/"+m.ID, m.Address)
		clients = append(clients, v.dialer.Verifier(m.ID))
	}
	return clients, c.F(), c.Q()
}
