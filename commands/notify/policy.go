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

// checkPolicy returns an error if the policy does not let a querier watch, or if the watch would lock others out. Each
// rule has its own budget, but a gateway compares it with what all queriers have spent.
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
	for _, r := range c.Policy {
		if r.Budget < leastBudget && sharesPatient(c, r, own.Patients) {
			return &cli.Error{Code: cli.Usage, What: "the watch would use up the budget of " + r.Querier,
				Cause: fmt.Sprintf("it makes %d queries a day about each patient, they count for all queriers, and a rule of %s allows %d", queriesPerDay, r.Querier, r.Budget),
				Next:  fmt.Sprintf("set budget: %d or more in that rule of the policy", leastBudget)}
		}
	}
	return nil
}

// sharesPatient reports whether a rule covers one of some patients, by name or in a cohort.
func sharesPatient(c *config.Cluster, r config.Rule, patients []string) bool {
	covered := slices.Clone(r.Patients)
	for _, cohort := range c.Cohorts {
		if slices.Contains(r.Cohorts, cohort.ID) {
			covered = append(covered, cohort.Patients...)
		}
	}
	return slices.ContainsFunc(covered, func(p string) bool { return slices.Contains(patients, p) })
}

// admitted returns the patients whom a gateway holds now.
func admitted(c *config.Cluster) (patients []string) {
	for _, g := range c.Gateways {
		patients = append(patients, g.Patients...)
	}
	return patients
}
