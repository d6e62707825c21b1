package gateway

import (
	"fmt"
	"slices"
	"time"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/test/must"
	"statnet/test/oracle"
)

// The methods of this file upset a simulated ward on fixed days.

// Days between two upsets of a kind. They have no common factor, so the kinds meet in changing order.
const (
	daysPerBlackout   = 11
	daysPerRestore    = 13
	daysPerSplit      = 17
	daysPerRevocation = 19
)

func isDue(day, period int64) bool { return day%period == period-1 }

// runRoundInBlackout records some epochs while the verifiers are off, as they have been since the
// morning. Ledger time stands still. When they are back, a patient is moved before any gateway has
// committed.
func (s *simulation) runRoundInBlackout(first int64) {
	for k := first; k < first+roundEpochs; k++ {
		s.passUntil(k+1, 80*time.Second)
		s.record(k, s.present())
	}
	s.advance(first+roundEpochs, 2*time.Minute) // the leader posts this CUT before it logs a POLICY
	s.move(pick(s, s.present()))
	s.settle()
	s.counts["blackouts"]++
}

// restoreAll gives the verifiers a state from a snapshot while they run, as Raft does, and restarts
// the gateways from snapshots of their own.
func (s *simulation) restoreAll() {
	s.State.Adopt(s.Restored())
	s.planner = disclosure.NewPlanner(s.Index)
	for _, g := range s.gateways {
		snapshot, err := g.replica.state.Snapshot()
		must.OK(s.t, err)
		g.replica.state, err = fsm.Restore(s.Cluster, snapshot, s.LeafAt)
		must.OK(s.t, err)
		g.replica.state.AssumeCheckpointed(g.pool.gateway)
		s.restart(g)
	}
	s.counts["restarts from a snapshot"]++
}

// splitWard revokes the cohort-only querier's right to the ward for an evening, and gives her its two halves
// instead. She asks about each for the day of which she has the whole ward's result.
func (s *simulation) splitWard(day int64) {
	patients, now := s.present(), s.epoch()
	east, west := fmt.Sprint("east-", day), fmt.Sprint("west-", day)
	s.Split = map[string][]string{east: patients[:len(patients)/2], west: patients[len(patients)/2:]}
	s.amend(s.now())
	for _, cohort := range []string{east, west} {
		s.truth.Split(cohort, s.Split[cohort])
		s.ask(oracle.Question{Cohort: cohort, From: now - epochsPerDay, To: now})
	}
	s.Split = nil
	s.amend(s.now())
	s.counts["splits"]++
}

// revokeRight takes the treating doctor's right to a former patient away before it expires.
func (s *simulation) revokeRight() {
	if len(s.Former) == 0 {
		return
	}
	patient := s.Former[len(s.Former)-1].Patient
	s.Former = slices.DeleteFunc(s.Former, func(f config.FormerPatient) bool { return f.Patient == patient })
	s.truth.Revoke(patient)
	s.amend(s.now())
	s.counts["revoked rights"]++
}
