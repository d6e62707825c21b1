package gateway

import (
	"slices"

	"statnet/internal/node/health"
	"statnet/roles/gateway/intake"
)

// patchStates returns the state of each patient whom the gateway holds or has a patch for.
func (g *Gateway) patchStates() (out []health.PatchState) {
	ids := slices.Clone(g.assignedIDs())
	patches := map[string]intake.PatchStatus{}
	for _, p := range g.collector.Status().Patches {
		if patches[p.Patient] = p; !slices.Contains(ids, p.Patient) {
			ids = append(ids, p.Patient)
		}
	}
	latest := map[string]stayID{}
	for _, s := range g.recentStays() {
		latest[s.id] = s.key()
	}
	heartbeats := g.heartbeats.read(g.Store, ids)
	for _, id := range ids {
		s := health.PatchState{Patient: id, State: health.NoPatchState}
		if p, ok := patches[id]; ok {
			s.Patch, s.State = p.ID, p.Summary()
			if p.Link != nil && p.Link.Battery >= 0 {
				s.Battery = &p.Link.Battery
			}
			if p.Link != nil && p.Link.Up && !p.Link.Idle { // an idle patch's link may be up because of an event
				s.Encrypted = &p.Link.Encrypted
			}
			s.MadeUp = p.Synthetic
		}
		if why := g.committer.abandonCause(latest[id]); why != nil && !s.Waits() {
			s.State = health.OmittedPrefix + why.Error()
		}
		s.LastBeat = heartbeats[id]
		out = append(out, s)
	}
	return out
}
