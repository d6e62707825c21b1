package up

import (
	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// cohortQueries returns a pooled query and one of the statistic patients for each cohort, as far as the rules allow
// them. They have no window yet.
func cohortQueries(c *config.Cluster, rules []config.Rule) (queries []query) {
	for _, specs := range [][]stat.Spec{sumSpecs(), {grants.PatientsSpec()}} {
		for _, id := range cohortsOf(rules) {
			cohort, exists := c.Cohort(id)
			if !exists {
				continue
			}
			q, ok := grantedQuery(rules, specs, id, cohort.Patients)
			unnamed, _ := grants.UnnamedIn(rules, q.spec, id, cohort.Patients)
			if ok && len(q.patients) >= q.rule.MinCohort && (q.isResearch() || !q.countsPatients() || len(unnamed) == 0) {
				queries = append(queries, q)
			}
		}
	}
	return queries
}

func (q query) countsPatients() bool { return q.spec.Statistic == stat.Patients }

// isResearch reports whether the query is one sum of a cohort under a research rule. Its default window has whole recordings.
func (q query) isResearch() bool {
	return q.rule.IsResearch() && q.cohort != "" && q.spec.Statistic != stat.Profile
}

// predatesDefault reports whether a member's recording lies before the default window, as one may that has kept its dates.
func (s study) predatesDefault(cohort string) bool {
	return s.enclose(s.membersOf(cohort), 1).From < s.created-uint64(fsm.MaxSampleAge.Seconds())
}

// wholeQueries returns the queries of whole cohorts: those for research, and a doctor's of the statistic patients. A window
// encloses all recordings or, if these lie too far apart, those of the cohort.
func (s study) wholeQueries(rules []config.Rule) (queries []query) {
	for _, q := range cohortQueries(s.state.Cluster(), rules) {
		if q.isResearch() && !s.predatesDefault(q.cohort) {
			q.hasDefaultWindow = true
			queries = append(queries, q)
			continue
		}
		q.patients = s.membersOf(q.cohort)
		q.window = s.windowAround(s.datedPatients(), q)
		if !fits(q.window) {
			q.window = s.windowAround(q.patients, q)
		}
		if (q.isResearch() || q.countsPatients() && s.state.CountsAll()) && fits(q.window) && s.isAuthorised(q) {
			queries = append(queries, q)
		}
	}
	return queries
}
