package roster

import (
	"fmt"
	"slices"

	"statnet/config"
	"statnet/roles/querier"
	"statnet/stat"
)

// watchesOf returns the watches in the roster.
func watchesOf(c *config.Cluster) []string {
	return slices.DeleteFunc(c.MemberIDs(config.RoleQuerier), func(id string) bool { return !config.IsWatch(id) })
}

// IsWatched reports whether the policy lets a watch query a patient's trend in every round.
func IsWatched(c *config.Cluster, patient string) bool {
	hasHer := func(g querier.TrendGroup) bool {
		return slices.Contains(g.Patients, patient) && g.Rule.Grain <= config.DefaultGrain
	}
	mayQuery := func(watch string) bool { return slices.ContainsFunc(querier.DividePatients(c, watch, false), hasHer) }
	return slices.ContainsFunc(watchesOf(c), mayQuery) && !c.HasBudgetUnder(patient, config.LeastWatchBudget)
}

// addToWatches lets every watch query the trends of new patients, and nothing else about them.
func addToWatches(c *config.Cluster, patients ...string) {
	for _, id := range watchesOf(c) {
		for _, p := range patients {
			addToWatch(c, id, p)
		}
	}
}

// addToWatch names a patient in the largest of a watch's rules that allow only trends, because each further rule
// costs a query in every round. Without such a rule it adds one.
func addToWatch(c *config.Cluster, watch, patient string) {
	rules := slices.DeleteFunc(clinicalRules(c, watch), func(r *config.Rule) bool { return !allowsOnlyTrends(*r) })
	if len(rules) == 0 {
		own := grant{Querier: watch, Patients: []string{patient}, Statistics: []string{string(stat.Trend)}, Grain: config.DefaultGrain}
		c.Policy = addRule(c.Policy, own.withDefaults(c.Rules(watch)), false)
		return
	}
	largest := slices.MaxFunc(rules, func(a, b *config.Rule) int { return len(a.Patients) - len(b.Patients) })
	largest.Patients = union(largest.Patients, []string{patient})
}

func allowsOnlyTrends(r config.Rule) bool {
	isOnlyTrend := sameSet(r.Statistics, []string{string(stat.Trend)})
	return isOnlyTrend && slices.Contains(r.Signals, string(stat.RR)) && r.Grain == config.DefaultGrain
}

// watchWarnings warns of a new patient whom a policy document leaves out of a watch, whom a rule keeps
// from being watched, or whom only watches may name.
func watchWarnings(next *config.Cluster, patient string) (out []string) {
	readers, watches := doctorsOf(next, patient), watchesOf(next)
	for _, id := range without(watches, readers) {
		out = append(out, fmt.Sprintf("! no notice is sent about %s by %s; name her in the patients of its rule", patient, id))
	}
	if len(common(watches, readers)) > 0 && !IsWatched(next, patient) {
		out = append(out, fmt.Sprintf("! no notice is sent about %s, because the watch needs trend with a grain of 5m, and a budget of %d in every rule about her",
			patient, config.LeastWatchBudget))
	}
	if len(readers) > 0 && includes(watches, readers) {
		out = append(out, fmt.Sprintf("! no doctor may see %s, only %s", patient, joinNames(readers)))
	}
	return out
}
