package health

import (
	"context"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/node"
)

// rosterTimeout limits the wait for the ledger, so that a verdict on the nodes also comes while no verifier
// delivers it, or another command holds its copy. Reading it does not count.
const rosterTimeout = 15 * time.Second

// Roster says who must be recorded, and which keys authenticate the reports about them.
type Roster struct {
	cluster   *config.Cluster
	reader    string               // path of the node that judges
	arrived   map[string]time.Time // when each patient came to her gateway, unless cluster.yaml put her there
	isUnread  bool                 // no ledger was read, so cluster is only the founding one
	isCurrent bool                 // the verifiers have no newer ledger
}

// RosterOf returns the roster that a node has in a current state of the ledger.
func RosterOf(s *fsm.State, reader string) Roster {
	r := Roster{cluster: s.Cluster(), reader: reader, arrived: map[string]time.Time{}, isCurrent: true}
	for _, g := range r.cluster.Gateways {
		for _, id := range g.Patients {
			if stays := s.StaysOf(record.PseudonymOf(r.cluster.Name, id)); len(stays) > 0 {
				r.arrived[id] = time.Unix(int64(stays[len(stays)-1].Began), 0)
			}
		}
	}
	return r
}

// LastKnownRoster returns a roster that may lack the latest admissions.
func LastKnownRoster(c *config.Cluster, reader string) Roster {
	return Roster{cluster: c, reader: reader}
}

// ReadRoster returns the roster for a command. If the ledger cannot be read, it returns the last known one.
func ReadRoster(ctx context.Context, n *node.Node) (r Roster) {
	if role := n.Config.Role; role != config.RoleOperator && role != config.RoleQuerier {
		return LastKnownRoster(n.Cluster, n.Config.Path()) // no gateway reports to it
	}
	err := n.ReadWithin(ctx, rosterTimeout, r.takeFrom(n))
	if err != nil {
		n.Log.Debug("cannot read the list of patients", "err", err)
		r = LastKnownRoster(n.Live(), n.Config.Path())
		r.isUnread = r.cluster == n.Cluster
	}
	return r
}

// takeFrom returns a function that sets r to the roster in n's current copy of the ledger.
func (r *Roster) takeFrom(n *node.Node) func(*chain.Follower) error {
	return func(f *chain.Follower) error {
		f.View(func(s *fsm.State) { *r = RosterOf(s, n.Config.Path()) })
		return nil
	}
}

// FollowedRoster returns the roster for a process whose copy of the ledger follows the verifiers. If that copy
// cannot catch up with them, it returns the last known one.
func FollowedRoster(ctx context.Context, n *node.Node, f *chain.Follower) (r Roster) {
	ctx, cancel := context.WithTimeout(ctx, 2*pollTimeout) // a verifier that does not respond takes the first half
	defer cancel()
	if err := n.CatchUp(ctx, f); err != nil {
		n.Log.Debug("cannot read the list of patients", "err", err)
		r = LastKnownRoster(n.Live(), n.Config.Path())
		r.isUnread = f.Size() == 0
		return r
	}
	f.View(func(s *fsm.State) { r = RosterOf(s, n.Config.Path()) })
	return r
}

// isReader reports whether gateways seal reports for the node.
func (r Roster) isReader() bool {
	_, ok := readers(r.cluster)[r.reader]
	return ok
}

// keyOf returns a node's record key, or zeros if the roster has none.
func (r Roster) keyOf(path string) (key [32]byte) {
	listed, _ := r.cluster.RecordKey(path)
	copy(key[:], listed)
	return key
}
