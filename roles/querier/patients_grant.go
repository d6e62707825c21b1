package querier

import (
	"cmp"
	"slices"

	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// holderOfExcludingGrant returns a querier whose rule cannot be combined with the grant of a cohort query, or "".
func (q *Querier) holderOfExcludingGrant(ask Request) string {
	wanted := config.Rule{Querier: q.ID, Statistics: []string{string(ask.Spec.Statistic)}, Signals: []string{string(ask.Spec.Signal)},
		Cohorts: []string{ask.Cohort}, Purpose: cmp.Or(ask.Purpose, "clinical"), Grain: config.DefaultGrain}
	countsPatients := ask.Spec.Statistic == stat.Patients
	if countsPatients {
		wanted.Purpose = "research"
	}
	next := *q.Cluster
	next.Policy = append(slices.Clone(next.Policy), wanted)
	conflicts := grants.AddedConflicts(q.Cluster, &next)
	switch {
	case len(conflicts) == 0:
		return ""
	case countsPatients:
		return conflicts[0].Pooled.Querier
	}
	return conflicts[0].Patients.Querier
}
