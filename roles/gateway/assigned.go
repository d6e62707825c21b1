package gateway

import (
	"context"
	"maps"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/gateway/intake"
)

// registry has the ids of all patients whom this gateway has held, or had a patch for, since its
// start. A query that was registered before a move is still about her.
type registry struct {
	mu  sync.Mutex
	ids map[record.Pseudonym]string // guarded by mu
}

// add registers patients and returns them sorted by pseudonym.
func (r *registry) add(cluster string, ids ...string) (members []member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ids == nil {
		r.ids = map[record.Pseudonym]string{}
	}
	for _, id := range ids {
		m := member{id, record.PseudonymOf(cluster, id)}
		r.ids[m.pseudonym], members = id, append(members, m)
	}
	slices.SortFunc(members, func(a, b member) int { return slices.Compare(a.pseudonym[:], b.pseudonym[:]) })
	return members
}

// find may be called within Ledger.View.
func (r *registry) find(p record.Pseudonym) (id string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id, ok = r.ids[p]
	return id, ok
}

func (r *registry) pseudonyms() []record.Pseudonym {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.ids))
}

// assignedIDs returns the patients whom the policy in force gives to this gateway. Without a
// connection that is the policy in its own copy of the ledger. One entry about somebody else's
// patient would cost a whole SAMPLE (rule P1).
func (g *Gateway) assignedIDs() []string { return g.Config.Live().PatientsAt(g.Config.ID) }

func (g *Gateway) isAssigned(patient string) bool { return slices.Contains(g.assignedIDs(), patient) }

// patients is assignedIDs sorted by pseudonym. It registers those who are new.
func (g *Gateway) patients() []member { return g.own.add(g.Config.Cluster.Name, g.assignedIDs()...) }

// startAssignedPatches returns when no patch of an assigned patient waits any more.
func (g *Gateway) startAssignedPatches(ctx context.Context) error {
	if !slices.ContainsFunc(g.assignedIDs(), func(id string) bool { return g.collector.State(id) == intake.Waiting }) {
		return nil
	}
	return g.collector.FollowPolicy(ctx)
}

// followPolicy starts and stops patches after every change of the roster or the policy.
func (g *Gateway) followPolicy(ctx context.Context) error {
	for {
		var seen *config.Cluster
		g.Ledger.View(func(s *fsm.State) { seen = s.Cluster() })
		g.patients()
		if err := g.collector.FollowPolicy(ctx); err != nil {
			return err
		}
		if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Cluster() != seen }); err != nil {
			return err
		}
	}
}
