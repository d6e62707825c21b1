package up

import (
	"fmt"
	"slices"

	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/stat"
)

// A patient is in only one audited result of the statistic patients, so up prints such a query only
// with a fixed window that has the whole recordings of its cohort.

func (q query) countsPatients() bool { return q.spec.Statistic == stat.Patients }

// usesUpPatients reports whether the result excludes any other of the statistic patients about its patients.
func (q query) usesUpPatients() bool { return q.countsPatients() && q.rule.Purpose == "research" }

// patientsQueries returns one query of the statistic patients for each cohort for which the rules allow it.
// Its window encloses all recordings or, if these lie too far apart, those of the cohort.
func (s study) patientsQueries(rules []config.Rule) (queries []query) {
	for _, cohort := range cohortsOf(rules) {
		q, ok := grantedQuery(rules, []stat.Spec{grants.PatientsSpec()}, cohort, s.membersOf(cohort))
		if !ok || len(q.patients) == 0 {
			continue
		}
		if q.window = s.windowAround(s.datedPatients(), q.grain()); !fits(q.window) {
			q.window = s.windowAround(q.patients, q.grain())
		}
		q.size = s.sizeOf(q)
		if fits(q.window) && s.isAuthorised(q) {
			queries = append(queries, q)
		}
	}
	return queries
}

// foundedPatientsQueries is like [study.patientsQueries] for a founded cluster, and leaves the windows empty.
func foundedPatientsQueries(w *config.Ward, c *config.Cluster, rules []config.Rule) (queries []query) {
	for _, cohort := range c.Cohorts {
		q, ok := grantedQuery(rules, []stat.Spec{grants.PatientsSpec()}, cohort.ID, cohort.Patients)
		if !ok || !hasRecordings(w, q.rule) || q.size < q.rule.MinCohort {
			continue
		}
		if unnamed, _ := grants.UnnamedIn(rules, q.spec, cohort.ID, cohort.Patients); q.usesUpPatients() || len(unnamed) == 0 {
			queries = append(queries, q)
		}
	}
	return queries
}

// sharedPatientCautions returns a sentence for each pair of cohorts whose queries exclude each other.
func sharedPatientCautions(queries []query) (lines []string) {
	queries = slices.DeleteFunc(slices.Clone(queries), func(q query) bool { return !q.usesUpPatients() })
	for i, a := range queries {
		for _, b := range queries[:i] {
			line := fmt.Sprintf("The cohorts %s and %s share patients, so --stat patients answers only the one that is queried first.",
				min(a.cohort, b.cohort), max(a.cohort, b.cohort))
			isRepeat := len(a.patients) == len(b.patients) && len(without(a.patients, b.patients)) == 0
			if !isRepeat && len(among(a.patients, b.patients)) > 0 && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}
