package up

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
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
		if !s.state.CountsAll() {
			q.isOmitted, q.note = true, "No query below has --stat patients, because the proof keys are too old; an operator replaces them with statnet ceremony run."
		} else if q.usesUpPatients() {
			q = s.afterEarlierResults(q)
		}
		isAllowed := fits(q.window) && s.isAuthorised(q)
		if isAllowed || q.isOmitted {
			queries = append(queries, q)
		}
	}
	return queries
}

// afterEarlierResults makes q the repeat of an audited result that is in its way or, failing that, omits it.
func (s study) afterEarlierResults(q query) query {
	for _, earlier := range s.state.ReleasedQueries(0) {
		if !s.isInTheWay(earlier, q.patients) {
			continue
		}
		repeat := q
		repeat.window, repeat.size, repeat.isOmitted = earlier.Record.Window(), int(earlier.Minimum), false
		reason := "has used up some of its recordings"
		if s.canRepeat(earlier, q.cohort) {
			if s.isAuthorised(repeat) {
				repeat.note = fmt.Sprintf("Cohort %s is in the result of query %x, so the query of %s with --stat patients repeats that one, and adds no recording.",
					q.cohort, earlier.ID[:8], q.rule.Querier)
				return repeat
			}
			reason = "has counted its patients, and the policy does not allow the repeat"
		}
		if !q.isOmitted { // the note names the oldest result, as the querier's refusals do
			q.isOmitted = true
			q.note = fmt.Sprintf("Cohort %s gets no query of %s with --stat patients, because the result of query %x %s.", q.cohort, q.rule.Querier, earlier.ID[:8], reason)
		}
	}
	return q
}

// isInTheWay reports whether an audited result has counted one of the patients, or pooled a part of her recording.
func (s study) isInTheWay(earlier *fsm.Query, patients []string) bool {
	summed := earlier.SummedSpans()
	return slices.ContainsFunc(patients, func(p string) bool {
		return slices.ContainsFunc(summed[s.pseudonym(p)], func(x record.Span) bool {
			return fsm.CountsPatients(earlier.Record) || !x.Intersect(s.recordings[p].span).Empty()
		})
	})
}

// canRepeat reports whether a cohort's query of the statistic patients, in the window of an earlier
// result, would have the same patients, and proofs only if that result had them.
func (s study) canRepeat(earlier *fsm.Query, cohort string) bool {
	members := membersIn(s.state, cohort, earlier.Record.Window(), s.erased)
	hasSamePatients := len(without(earlier.IncludedPatients(), members)) == 0 && len(without(members, earlier.Patients)) == 0
	return fsm.CountsPatients(earlier.Record) && hasSamePatients && earlier.Proven() == s.state.Proofs()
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
