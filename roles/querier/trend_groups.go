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
// patient whose ECG is granted is in a group that asks for it, and those groups come first. A rule whose grain
// is too coarse for a trend gets only the patients that are left, so that its refusal affects no others.
func DividePatients(c *config.Cluster, id string, withECG bool) (groups []TrendGroup) {
	rules := c.Rules(id)
	taken := map[string]bool{}
	isLeft := func(patient string) bool {
		_, present := c.GatewayOf(patient)
		return present && !taken[patient]
	}
	for _, pass := range []struct{ ecg, coarse bool }{{ecg: withECG}, {}, {coarse: true}} {
		for {
			candidates := groupsOf(rules, pass.ecg, isLeft)
			candidates = slices.DeleteFunc(candidates, func(g TrendGroup) bool { return g.isTooCoarse() && !pass.coarse })
			if len(candidates) == 0 {
				break
			}
			largest := slices.MaxFunc(candidates, func(a, b TrendGroup) int { return cmp.Compare(len(a.Patients), len(b.Patients)) })
			for _, p := range largest.Patients {
				taken[p] = true
			}
			groups = append(groups, largest)
		}
	}
	return groups
}

func (g TrendGroup) isTooCoarse() bool { return g.Rule.Grain > config.DefaultGrain }

// groupsOf returns a group for each rule that grants the trends of patients who are left.
func groupsOf(rules []config.Rule, ecg bool, isLeft func(patient string) bool) (groups []TrendGroup) {
	ask := Request{Spec: stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: ecg}}
	for _, r := range rules {
		ask.Patients = slices.DeleteFunc(unique(r.Patients), func(p string) bool { return !isLeft(p) })
		if len(ask.Patients) > 0 && ask.coveredBy(r) {
			applied := rules[slices.IndexFunc(rules, ask.allowedBy)] // the ledger takes the first that fits
			groups = append(groups, TrendGroup{ask.Patients, ask.Spec, applied})
		}
	}
	return groups
}

// PatientsOf returns the patients of all groups, sorted.
func PatientsOf(groups []TrendGroup) (patients []string) {
	for _, g := range groups {
		patients = append(patients, g.Patients...)
	}
	return unique(patients)
}
