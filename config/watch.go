package config

import (
	"slices"
	"strings"
)

// WatchBudget is the budget of a watch's new rule. A gateway compares the budget of a query's rule with what all
// queriers have spent, so this lets the watch go on after the doctors have spent [DefaultBudget].
const WatchBudget = 2 * DefaultBudget

// LeastWatchBudget is twice a watch's 96 queries a day, and so leaves the doctors as much of a patient's budget as it spends.
const LeastWatchBudget = 192

// IsWatch reports whether the querier with an id is a watch for findings, and not a doctor.
func IsWatch(id string) bool { return id == "watch" || strings.HasPrefix(id, "watch-") }

// HasBudgetUnder reports whether any querier's rule about a patient has a smaller budget, so that a watch could lock
// that querier out. Each rule has its own budget, but a gateway compares it with what all queriers have spent.
func (c *Cluster) HasBudgetUnder(patient string, least int) bool {
	return slices.ContainsFunc(c.Policy, func(r Rule) bool { return r.Budget < least && c.coversPatient(r, patient) })
}

// coversPatient reports whether a rule covers a patient, by name or in a cohort.
func (c *Cluster) coversPatient(r Rule, patient string) bool {
	inCohort := func(cohort Cohort) bool {
		return slices.Contains(r.Cohorts, cohort.ID) && slices.Contains(cohort.Patients, patient)
	}
	return slices.Contains(r.Patients, patient) || slices.ContainsFunc(c.Cohorts, inCohort)
}
