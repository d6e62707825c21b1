package health

import (
	"fmt"
	"slices"

	"statnet/config"
	"statnet/roles/node/grants"
	"statnet/roles/node/numbered"
)

// NoRuleWarning returns the warning about a ward.yaml whose patients no querier may query, with a
// rule that would fit it. It returns "" for a ward without patients, whose admissions add the rules.
func NoRuleWarning(w *config.Ward) string {
	rule, isNeeded := FirstRule(w)
	if !isNeeded {
		return ""
	}
	const fault = "the policy has no rule, so every query will be refused. Before the first start, add "
	lines := fmt.Sprintf("\n  policy: [{querier: %s, statistics: [mean, variance], signals: [rr, hr], cohorts: [%s], min_cohort: %d, grain: %s, purpose: clinical}]",
		rule.Querier, rule.Cohorts[0], rule.MinCohort, rule.Grain)
	if len(w.Queriers) == 0 {
		return fault + "a querier and a rule, such as\n  queriers: [{id: " + rule.Querier + "}]" + lines
	}
	return fault + "one, such as" + lines
}

// FirstRule returns the querier, the cohort and the limits that a first rule could have. It reports
// whether the ward needs one, because it has patients and no rule.
func FirstRule(w *config.Ward) (rule config.Rule, isNeeded bool) {
	cohorts := numbered.Cohorts(w.Cluster(func(string, string) config.Hex { return nil }))
	i := slices.IndexFunc(cohorts, func(c config.Cohort) bool { return len(c.Patients) > 0 })
	if len(w.Policy) > 0 || i < 0 {
		return rule, false
	}
	rule = config.Rule{Querier: "dr-a", Cohorts: []string{cohorts[i].ID}, MinCohort: grants.MinCohortFor(len(cohorts[i].Patients)), Grain: grants.WholeDay}
	if len(w.Queriers) > 0 {
		rule.Querier = w.Queriers[0].ID
	}
	return rule, true
}
