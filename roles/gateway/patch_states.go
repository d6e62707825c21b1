package gateway

import (
	"maps"
	"slices"
	"time"

	"statnet/roles/gateway/intake"
	"statnet/roles/node/health"
)

// patchStates returns the state of each patient whom the gateway holds or has a patch for, and of each free patch.
func (g *Gateway) patchStates() (out []health.PatchState) {
	l := &g.lending
	l.mu.Lock()
	l.dateNoLaterThan(g.reportTime())
	status, loans, withheld, free := g.collector.Status(), maps.Clone(l.loans), l.withheld, l.freePatches()
	l.mu.Unlock()
	ids := slices.Clone(g.assignedIDs())
	patches := map[string]intake.PatchStatus{}
	for _, p := range status.Patches {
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
		s := health.PatchState{Patient: id, State: health.NoPatchState, Withheld: withheld[id]}
		if p, ok := patches[id]; ok {
			s.Patch, s.State = p.ID, p.Summary()
			if p.Link != nil && p.Link.Battery >= 0 {
				s.Battery = &p.Link.Battery
			}
			if p.Link != nil && p.Link.Up && !p.Link.Idle { // an idle patch's link may be up because of an event
				s.Encrypted = &p.Link.Encrypted
			}
			if g.isLostImport(p) {
				s.State = health.OmittedPrefix + lostImportState
			}
			if p.Period.Length > 0 {
				s.ImportFrom, s.ImportTo = p.Period.Start, p.Period.End().Add(time.Second-1).Truncate(time.Second)
			}
			s.MadeUp = p.Synthetic
		}
		if lent, ok := loans[id]; ok {
			s.Patch, s.Number, s.LentSince = lent.patch.Label(), lent.patch, lent.since
		}
		if why := g.committer.abandonCause(latest[id]); why != nil && !s.Waits() && s.Withheld == "" {
			s.State = health.OmittedPrefix + why.Error()
		}
		if state, err := g.Store.State(id); err == nil && g.Config.InResearchFolder {
			s.Redated = intake.IsRedated(state)
		}
		s.LastBeat = heartbeats[id]
		out = append(out, s)
	}
	return append(out, free...)
}

// freePatches returns the states of the numbered patches that record nobody, by number. The caller holds the lock.
func (l *lending) freePatches() (out []health.PatchState) {
	free := maps.Clone(l.stock)
	for _, lent := range l.loans {
		delete(free, lent.patch)
	}
	waiting := intake.PatchStatus{State: intake.Waiting}.Summary()
	for _, n := range slices.Sorted(maps.Keys(free)) {
		out = append(out, health.PatchState{Patient: n.Label(), Patch: n.Label(), Number: n, State: waiting, MadeUp: intake.IsSynthetic(free[n])})
	}
	return out
}

// dateNoLaterThan corrects the starts of loans after the clock was set back. The caller holds the lock.
func (l *lending) dateNoLaterThan(now time.Time) {
	for patient, lent := range l.loans {
		if lent.since.After(now) {
			lent.since = now
			l.loans[patient] = lent
		}
	}
}

// reportTime returns the present in the precision of a report.
func (g *Gateway) reportTime() time.Time { return g.Config.Clock.Now().UTC().Truncate(time.Second) }
