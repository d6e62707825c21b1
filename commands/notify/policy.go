package notify

import (
	"fmt"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
)

const (
	queriesPerDay = int(24 * time.Hour / roundEvery)

	// leastBudget leaves the doctors as much of a patient's budget as the watch spends.
	leastBudget = 2 * queriesPerDay
)

// checkPolicy returns an error if a querier's own rule does not let it watch.
func checkPolicy(c *config.Cluster, id string) error {
	own, ok := querier.TrendRule(c, id)
	if !ok {
		return &cli.Error{Code: cli.NotAuthorised, What: id + " may query no patient's trend",
			Next: "statnet policy grant " + id + " --cohort all --by-name --stat course"}
	}
	if grain := time.Duration(own.Grain); grain > 0 && roundEvery%grain != 0 {
		return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("%s cannot query every 15 minutes", id), Cause: fmt.Sprintf("its rule has a grain of %s", grain),
			Next: "set grain: 5m in that rule of the policy"}
	}
	if own.Budget < leastBudget {
		return &cli.Error{Code: cli.Usage, What: "the watch would use up the budget of " + id,
			Cause: fmt.Sprintf("it makes %d queries a day about each patient, those of all other queriers count as well, and its rule allows %d", queriesPerDay, own.Budget),
			Next:  fmt.Sprintf("set budget: %d or more in that rule of the policy", leastBudget)}
	}
	return nil
}

// hasSmallBudget reports whether watching a patient would lock another querier out. Each rule has its own budget, but
// a gateway compares it with what all queriers have spent.
func hasSmallBudget(c *config.Cluster, patient string) bool {
	return slices.ContainsFunc(c.Policy, func(r config.Rule) bool { return r.Budget < leastBudget && coversPatient(c, r, patient) })
}

// coversPatient reports whether a rule covers a patient, by name or in a cohort.
func coversPatient(c *config.Cluster, r config.Rule, patient string) bool {
	inCohort := func(cohort config.Cohort) bool {
		return slices.Contains(r.Cohorts, cohort.ID) && slices.Contains(cohort.Patients, patient)
	}
	return slices.Contains(r.Patients, patient) || slices.ContainsFunc(c.Cohorts, inCohort)
}

// admitted returns the patients whom a gateway holds now.
func admitted(c *config.Cluster) (patients []string) {
	for _, g := range c.Gateways {
		patients = append(patients, g.Patients...)
	}
	return patients
}
