package grants

import (
	"time"

	"statnet/config"
)

// Results of different times share no epoch, so disclosure control does not compare them, and their
// difference shows a patient who has come or gone in between. Many patients and long windows blunt that.

// Default limits of a new rule about a cohort of which the querier may name nobody.
const (
	WholeDay         = config.Duration(24 * time.Hour) // the grain
	UnnamedMinCohort = 10                              // also the least that the ledger allows for research
)

// MinCohortFor returns the default min_cohort of such a rule for care: [UnnamedMinCohort], or the whole
// cohort if it has fewer patients. An empty cohort may grow to any size.
func MinCohortFor(patients int) int {
	if patients == 0 {
		return UnnamedMinCohort
	}
	return min(patients, UnnamedMinCohort)
}
