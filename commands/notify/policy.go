package notify

import (
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
)

const queriesPerDay = int(24 * time.Hour / roundEvery)

// checkPolicy returns an error unless at least one of a querier's rules lets it watch. That rule may name no patient yet.
func checkPolicy(c *config.Cluster, id string) error {
	var faults []error
	for _, r := range c.Rules(id) {
		if !allowsTrends(r) {
			continue
		}
		err := checkRule(r)
		if err == nil {
			return nil
		}
		faults = append(faults, err)
	}
	if len(faults) > 0 {
		return faults[0]
	}
	return &cli.Error{Code: cli.NotAuthorised, What: id + " may query no patient's trend",
		Next: fmt.Sprintf("statnet policy grant %s --cohort all --by-name --stat trend --budget %d", id, config.WatchBudget)}
}

func allowsTrends(r config.Rule) bool {
	return slices.Contains(r.Signals, string(trend.Signal)) && fsm.Covers(r, trend)
}

// checkRule returns an error if the limits of a rule do not suit the rounds.
func checkRule(r config.Rule) error {
	if grain := time.Duration(r.Grain); grain > 0 && roundEvery%grain != 0 {
		return &cli.Error{Code: cli.Usage, What: fmt.Sprintf("%s cannot query every 15 minutes", r.Querier), Cause: fmt.Sprintf("its rule has a grain of %s", grain),
			Next: "set grain: 5m in that rule of the policy"}
	}
	if r.Budget < config.LeastWatchBudget {
		return &cli.Error{Code: cli.Usage, What: "the watch would use up the budget of " + r.Querier,
			Cause: fmt.Sprintf("it makes %d queries a day about each patient, those of all other queriers count as well, and its rule allows %d", queriesPerDay, r.Budget),
			Next:  fmt.Sprintf("set budget: %d in that rule of the policy", config.WatchBudget)}
	}
	return nil
}

// selectPatients notes in each patient's entry whether the policy keeps the watch from querying her. It returns the
// others by group, without the groups that are then empty.
func selectPatients(c *config.Cluster, groups []querier.TrendGroup, patients map[string]*patient) (selected [][]string) {
	for _, g := range groups {
		var ids []string
		for _, id := range g.Patients {
			p := patients[id]
			p.SmallBudget = c.HasBudgetUnder(id, config.LeastWatchBudget)
			p.CoarseGrain = g.Rule.Grain > config.DefaultGrain // the ledger refuses every trend under such a rule
			if !p.SmallBudget && !p.CoarseGrain {
				ids = append(ids, id)
			}
		}
		if len(ids) > 0 {
			selected = append(selected, ids)
		}
	}
	return selected
}
