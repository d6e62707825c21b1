package fsm

import (
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
)

// This file holds the ledger's rules for the statistic patients. Package disclosure has those that
// depend on earlier results.

// CountsPatients reports whether a query has the statistic patients, which counts each patient once.
func CountsPatients(q *record.Query) bool { return q.Statistic == string(stat.Patients) }

// checkPatientsGranted refuses a policy that grants the statistic patients before the ledger knows it.
func (s *State) checkPatientsGranted(rules []config.Rule) error {
	grants := func(r config.Rule) bool { return slices.Contains(r.Statistics, config.PerPatient) }
	if s.Has(PatientFigures) || !slices.ContainsFunc(rules, grants) {
		return nil
	}
	return refuse(Malformed, "POLICY: the statistic patients needs protocol version %d, and the ledger awaits its upgrade; see statnet status", PatientFigures.Since())
}

// checkPatientsProvable refuses the statistic patients unless the protocol version and the proof keys have it.
func (s *State) checkPatientsProvable(q *record.Query) error {
	switch {
	case !CountsPatients(q):
		return nil
	case !s.Has(PatientFigures):
		return refuse(Malformed, "QUERY: the statistic patients needs protocol version %d, and the ledger awaits its upgrade; see statnet status", PatientFigures.Since())
	case s.hasOlderKeys():
		return refuseByPolicy("P9", "the proof keys are too old for the statistic patients; an operator replaces them with statnet ceremony run")
	}
	return nil
}

// checkCountedOnce refuses a query of the statistic patients that could count a patient twice or in
// part, and an audited one outside research. patients are those of its cohort, and g is its rule.
func (cfg *settings) checkCountedOnce(q *record.Query, patients []record.Pseudonym, g grant, plan Plan) error {
	switch {
	case !CountsPatients(q):
		return nil
	case !cfg.has(PatientFigures):
		return refuse(Malformed, "QUERY: statistic patients is unknown in protocol version %d", cfg.version)
	case q.Cohort == "":
		return refuseByPolicy("P2", "the statistic patients describes a cohort: name one with --cohort")
	case len(q.Without) > 0:
		return refuse(Malformed, "QUERY: the statistic patients suppresses nothing, this query has %d gaps", len(q.Without))
	case q.Purpose != research && !plan.Individual: // it would use up a ward's time
		return refuseByPolicy("P1", "for purpose %q, the statistic patients needs the right to query it of each patient of cohort %q by name; "+
			"an officer grants that right, or the statistic for purpose research", q.Purpose, q.Cohort)
	}
	grain := uint64(g.Grain.Std() / time.Second)
	for _, p := range patients {
		if own := cfg.segmentsOf(q, p); len(own) > 1 {
			return refuseByPolicy("P4", "a patient has two stays in this window, as after a move, and would count twice: "+
				"query a window that ends by %s or begins from %s on", formatUnix(own[1].From/grain*grain), formatUnix((own[len(own)-2].To+grain-1)/grain*grain))
		}
	}
	return nil
}

// Incomplete returns the asked gateways that a query of the statistic patients must wait for, by path:
// those without a valid answer, and those that have not yet committed to all of its time. The answers must
// be loaded. If there is one, the query has no TALLY and ends with [record.OutcomeNoAnswers], because a
// result would use up its patients, and could never be completed.
func (q *Query) Incomplete() (gateways []string) {
	if !CountsPatients(q.Record) {
		return nil
	}
	isUncommitted := func(o record.Omission) bool { return o.Cause == record.CauseNotCommitted }
	for _, path := range q.Asked {
		if a := q.Answers[path]; a == nil || !a.Stands() || slices.ContainsFunc(a.Record.Omissions, isUncommitted) {
			gateways = append(gateways, path)
		}
	}
	return gateways
}
