package fsm

import (
	"cmp"
	"slices"

	"statnet/chain/record"
	"statnet/config"
)

// validateGenesis accepts leaf 0 if it matches cluster.yaml.
func (s *State) validateGenesis(index uint64, e record.Envelope, g *record.Genesis) (effect, error) {
	if s.d.Size != 0 || index != 0 {
		return nil, refuse(WrongPhase, "GENESIS at leaf %d", index)
	}
	if g.Cluster != s.settings.cluster.Digest {
		return nil, refuse(Stale, "GENESIS names cluster.yaml %x, this one is %x", g.Cluster[:8], s.settings.cluster.Digest[:8])
	}
	model := config.Byzantine
	if g.Mode == record.ModeCrashOnly {
		model = config.CrashOnly
	}
	if mode, err := config.CheckQuorum(model, s.settings.n, s.settings.f, s.settings.q); err != nil || record.FaultMode(mode) != g.Mode {
		return nil, refuse(Malformed, "GENESIS: n, f, q, mode = %d, %d, %d, %d: %v", g.N, g.F, g.Q, g.Mode, err)
	}
	if s.settings.sets == nil {
		return nil, refuse(Malformed, "GENESIS: %d of %d servers need too many sub-keys", s.settings.threshold, len(s.settings.servers))
	}
	if IsUnknown(g.FSM) {
		return nil, newerVersionError(g.FSM)
	}
	if err := checkProofSystemIn(g.FSM, record.TypeGenesis, s.ProofSystem()); err != nil {
		return nil, err
	}
	want := Genesis(s.settings.cluster, g.UnixMS)
	want.Previous, want.FSM = g.Previous, cmp.Or(g.FSM, 1)
	if enc, err := record.Encode(want); err != nil || string(enc) != string(e.PayloadBytes) {
		return nil, refuse(Malformed, "GENESIS: roster is not that of cluster.yaml")
	}
	return func() bool {
		s.d.Origin = record.Origin(g.Name, e.Raw)
		s.d.LedgerMS, s.d.Protocol = g.UnixMS, g.FSM
		s.d.Rosters = FirstRoster(g)
		s.installSettings(s.base, s.settings)
		s.d.updateMemberships(s.settings, 0)
		return true
	}, nil
}

// validateCut validates a CUT, which advances ledger time to the (f+1)-th smallest claim unless
// that is earlier. With at most f false claims, the time is never ahead of every honest clock.
func (s *State) validateCut(index uint64, c *record.Cut) (effect, error) {
	if !s.followsLast(c.Previous, s.d.LastCut, index) {
		return nil, refuse(Stale, "CUT follows leaf %d, the last one is leaf %d", c.Previous, s.d.LastCut)
	}
	if len(c.Claims) < s.settings.q {
		return nil, refuse(Malformed, "CUT: %d claims, quorum is %d", len(c.Claims), s.settings.q)
	}
	times := make([]uint64, 0, len(c.Claims))
	for _, cl := range c.Claims {
		if !slices.Contains(s.settings.verifiers, cl.Path) {
			return nil, refuse(UnknownSigner, "CUT: claim of %s, not a verifier", cl.Path)
		}
		if pub := s.settings.keys[cl.Path]; !s.isCheckpointed() {
			if err := cl.Verify(s.d.Origin, c.Previous, pub[:]); err != nil {
				return nil, refuse(BadSignature, "CUT: %v", err)
			}
		}
		times = append(times, cl.UnixMS)
	}
	slices.Sort(times)
	now := max(s.d.LedgerMS, times[s.settings.f])
	return func() bool {
		if now > s.d.LedgerMS {
			s.d.LedgerMS, s.d.TimeCut = now, index
		}
		s.d.dateDepartures(s.d.LastCut)
		s.d.LastCut = index
		s.prune(index)
		s.startQueryClocks(index)
		return s.activatePendingRoster(index)
	}, nil
}

// startQueryClocks sets the start time of the queries that were registered since the last CUT.
func (s *State) startQueryClocks(cut uint64) {
	for _, q := range s.open {
		if !q.Started {
			q.Started, q.T0 = true, s.d.LedgerMS
			s.pinCuts(q, cut)
		}
	}
}

// pinCuts records the CUTs that a replay of q's current step needs: the one that set the ledger
// time, and cut unless it is 0.
func (s *State) pinCuts(q *Query, cut uint64) {
	for _, c := range []uint64{s.d.TimeCut, cut} {
		if c != 0 && !slices.Contains(q.Cuts, c) {
			q.Cuts = append(q.Cuts, c)
		}
	}
	slices.Sort(q.Cuts)
}
