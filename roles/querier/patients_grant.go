package querier

import (
	"slices"

	"statnet/config"
	"statnet/stat"
)

// holderOfExcludingGrant returns a querier whose rule cannot be combined with the grant of a cohort query, or "".
// A research grant of the statistic patients and an audited grant of pooled statistics must not share a patient.
func (q *Querier) holderOfExcludingGrant(ask Request) string {
	wanted := config.Rule{Querier: q.ID, Statistics: []string{string(ask.Spec.Statistic)}, Cohorts: []string{ask.Cohort}, Purpose: ask.Purpose}
	for _, r := range q.Cluster.Policy {
		counting, pooling := r, wanted
		if ask.Spec.Statistic == stat.Patients {
			counting, pooling = wanted, r
			counting.Purpose = "research"
		}
		if q.areExclusive(counting, pooling) {
			return r.Querier
		}
	}
	return ""
}

// areExclusive reports whether one rule grants the statistic patients for research, and the other an audited
// pooled result about one of its patients.
func (q *Querier) areExclusive(counting, pooling config.Rule) bool {
	if counting.Purpose != "research" || !slices.Contains(counting.Statistics, config.PerPatient) {
		return false
	}
	isCounted := func(p string) bool {
		return slices.ContainsFunc(counting.Cohorts, func(c string) bool { return slices.Contains(q.membersOf(c), p) })
	}
	for _, cohort := range pooling.Cohorts {
		members := q.membersOf(cohort)
		isAudited := func(s string) bool {
			isPooled := s != string(stat.Course) && slices.Contains(config.Statistics(), s)
			isExempt := pooling.Purpose != "research" && q.mayNameAll(pooling.Querier, s, members)
			return isPooled && !isExempt
		}
		if slices.ContainsFunc(members, isCounted) && slices.ContainsFunc(pooling.Statistics, isAudited) {
			return true
		}
	}
	return false
}

// mayNameAll reports whether a querier may query a statistic of each of the patients by name.
func (q *Querier) mayNameAll(querier, statistic string, patients []string) bool {
	rules := q.Cluster.Rules(querier)
	return !slices.ContainsFunc(patients, func(p string) bool {
		return !slices.ContainsFunc(rules, func(r config.Rule) bool {
			return slices.Contains(r.Statistics, statistic) && slices.Contains(r.Patients, p)
		})
	})
}
