package querier

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/numbered"
)

// cohortsByPatient returns the cohorts to which each patient belonged at some time in a window, in
// the order of the present policy.
func (q *Querier) cohortsByPatient(window record.Span) map[record.Pseudonym][]string {
	cohorts := map[record.Pseudonym][]string{}
	q.Ledger.View(func(s *fsm.State) {
		for _, c := range numbered.Cohorts(s.Cluster()) {
			for _, m := range s.Memberships(c.ID, window) {
				if !slices.Contains(cohorts[m.Patient], c.ID) { // she may have left it and returned
					cohorts[m.Patient] = append(cohorts[m.Patient], c.ID)
				}
			}
		}
	})
	return cohorts
}
