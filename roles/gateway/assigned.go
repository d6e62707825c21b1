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

// registry maps pseudonyms to the ids of all patients that this gateway has been assigned, or
// had a patch for, since it started. Entries are never removed, because a query registered
// before a patient moved still covers that patient.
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

// find returns the id behind a pseudonym. It is safe to call within Ledger.View.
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

// assignedIDs returns the patients that the current policy assigns to this gateway. While the
// gateway is offline, that is the policy in its own copy of the ledger. A single entry for
// another gateway's patient invalidates a whole SAMPLE (policy rule P1).
func (g *Gateway) assignedIDs() []string { return g.Config.Live().PatientsAt(g.Config.ID) }

func (g *Gateway) isAssigned(patient string) bool { return slices.Contains(g.assignedIDs(), patient) }

// patients returns the assigned patients sorted by pseudonym, and registers any new ones.
func (g *Gateway) patients() []member { return g.own.add(g.Config.Cluster.Name, g.assignedIDs()...) }

// startAssignedPatches starts the waiting patches of assigned patients and returns once none is
// waiting.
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
