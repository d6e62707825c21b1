package querier

import (
	"cmp"
	"slices"

	"statnet/config"
	"statnet/stat"
)

// TrendGroup is a set of patients whose trends fit into one query.
type TrendGroup struct {
	Patients []string    // sorted
	Spec     stat.Spec   // of that query
	Rule     config.Rule // under which it runs
}

// DividePatients divides the present patients whose trends a querier may see into groups, each patient once.
// A query must fit one rule of the policy, so each group needs a query of its own. With withECG, every
// patient whose ECG is granted is in a group that asks for it, and those groups come first.
func DividePatients(c *config.Cluster, id string, withECG bool) (groups []TrendGroup) {
	rules := c.Rules(id)
	taken := map[string]bool{}
	isLeft := func(patient string) bool {
		_, present := c.GatewayOf(patient)
		return present && !taken[patient]
	}
	for _, ecg := range slices.Compact([]bool{withECG, false}) {
		ask := Request{Spec: stat.Spec{Statistic: stat.Course, Signal: stat.RR, ECG: ecg}}
		for {
			if ask.Patients = largestGroup(rules, ask, isLeft); len(ask.Patients) == 0 {
				break
			}
			for _, p := range ask.Patients {
				taken[p] = true
			}
			groups = append(groups, TrendGroup{ask.Patients, ask.Spec, rules[slices.IndexFunc(rules, ask.allowedBy)]})
		}
	}
	return groups
}

// largestGroup returns the most patients that are left and that one rule grants for a query.
func largestGroup(rules []config.Rule, ask Request, isLeft func(patient string) bool) []string {
	candidates := [][]string{nil}
	for _, r := range rules {
		if ask.coveredBy(r) {
			candidates = append(candidates, slices.DeleteFunc(unique(r.Patients), func(p string) bool { return !isLeft(p) }))
		}
	}
	return slices.MaxFunc(candidates, func(a, b []string) int { return cmp.Compare(len(a), len(b)) })
}

// PatientsOf returns the patients of all groups, sorted.
func PatientsOf(groups []TrendGroup) (patients []string) {
	for _, g := range groups {
		patients = append(patients, g.Patients...)
	}
	return unique(patients)
}
