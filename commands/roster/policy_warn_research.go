package roster

import (
	"fmt"
	"slices"

	"statnet/config"
)

// weakerRuleWarnings warns of each new rule that protects a cohort less than every research rule that
// the cohort has now. A further doctor of a cohort that doctors already query is no mistake.
func weakerRuleWarnings(now, next *config.Cluster) []string {
	return without(describeWeakerRules(next.Policy, now), describeWeakerRules(now.Policy, now))
}

func describeWeakerRules(rules []config.Rule, now *config.Cluster) (out []string) {
	for _, r := range rules {
		for _, cohort := range r.Cohorts {
			least, found := leastResearchLimits(now.Policy, cohort)
			isWeaker := r.Purpose != research || r.MinCohort < least.MinCohort || r.Grain < least.Grain
			if !found || !isWeaker || config.IsWatch(r.Querier) { // a watch queries no cohort
				continue
			}
			if r.Purpose != research && hasDoctor(now.Policy, cohort) {
				continue
			}
			out = union(out, []string{fmt.Sprintf("! the rule of %s (purpose %s, min_cohort %d, grain %s) is weaker than the research rules on cohort %s; "+
				"for a researcher, grant with --purpose research --min-cohort %d --grain %s", r.Querier, r.Purpose, r.MinCohort, r.Grain, cohort, least.MinCohort, least.Grain)})
		}
	}
	return out
}

// hasDoctor reports whether a person may query the cohort for another purpose than research.
func hasDoctor(policy []config.Rule, cohort string) bool {
	return slices.ContainsFunc(policy, func(r config.Rule) bool {
		isDoctor := r.Purpose != research && !config.IsWatch(r.Querier)
		return isDoctor && slices.Contains(r.Cohorts, cohort)
	})
}

// leastResearchLimits returns the lowest min_cohort and grain of a cohort's research rules.
func leastResearchLimits(policy []config.Rule, cohort string) (least config.Rule, found bool) {
	for _, r := range policy {
		if r.Purpose != research || !slices.Contains(r.Cohorts, cohort) {
			continue
		}
		if !found {
			least, found = r, true
		}
		least.MinCohort, least.Grain = min(least.MinCohort, r.MinCohort), min(least.Grain, r.Grain)
	}
	return least, found
}
