package gateway

import (
	"context"
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/gateway/intake"
)

// assignedIDs returns the patients that the current policy assigns to this gateway. While the
// gateway is offline, that is the policy in its own copy of the ledger.
func (g *Gateway) assignedIDs() []string { return g.Config.Live().PatientsAt(g.Config.ID) }

func (g *Gateway) isAssigned(patient string) bool { return slices.Contains(g.assignedIDs(), patient) }

// startAssignedPatches starts the waiting patches of assigned patients and returns once none is
// waiting.
func (g *Gateway) startAssignedPatches(ctx context.Context) error {
	if !slices.ContainsFunc(g.assignedIDs(), func(id string) bool { return g.collector.State(id) == intake.Waiting }) {
		return nil
	}
	return g.changeLending(ctx, nil)
}

// followPolicy starts and stops patches after every change of the roster or the policy.
func (g *Gateway) followPolicy(ctx context.Context) error {
	for {
		var seen *config.Cluster
		g.Ledger.View(func(s *fsm.State) { seen = s.Cluster() })
		if err := g.changeLending(ctx, nil); err != nil {
			return err
		}
		if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Cluster() != seen }); err != nil {
			return err
		}
	}
}
