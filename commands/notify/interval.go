package notify

import (
	"fmt"
	"slices"
	"time"

	"statnet/config"
	"statnet/stat"
)

// With --every 5m, two interim rounds come between the regular rounds:
//
//	end of the window   :00       :05       :10       :15
//	round               regular   interim   interim   regular
//
// An interim round queries only patients who have a current result, and is not repeated. Whatever costs more than one
// query, such as isolating a patient or catching up, is left to the regular rounds. Their limits therefore mean the
// same at both intervals, and the option adds 192 queries a day to what the watch spends of a budget.
const (
	epoch = stat.EpochSeconds * time.Second

	// leastInterimBudget is to a round in every epoch what config.LeastWatchBudget is to the regular rounds.
	leastInterimBudget = config.LeastWatchBudget * int(roundEvery/epoch)
)

// hasInterimRounds reports whether the watch runs a round in every epoch.
func (r *rhythm) hasInterimRounds() bool { return r.every < roundEvery }

// isInterim reports whether the round that ends at a time is an interim one, given the last round. The first round
// of each quarter of an hour is regular, however late it begins.
func (r *rhythm) isInterim(last, end time.Time) bool {
	return r.hasInterimRounds() && isSameQuarter(last, end)
}

func isSameQuarter(a, b time.Time) bool { return a.Truncate(roundEvery).Equal(b.Truncate(roundEvery)) }

// markNoInterim notes in each patient's entry whether a budget limits her to the regular rounds, and returns of how many
// that is new. selected are those whom the policy lets the watch query. No other limit of a rule tells the intervals
// apart: every trend needs a grain of one epoch, and max_repeats counts each window by itself.
func (r *rhythm) markNoInterim(c *config.Cluster, selected []string, patients map[string]*patient) (added int) {
	for id, p := range patients {
		before := p.NoInterim
		p.NoInterim = r.hasInterimRounds() && slices.Contains(selected, id) && c.HasBudgetUnder(id, leastInterimBudget)
		if p.NoInterim && !before {
			added++
		}
	}
	if added > 0 {
		r.log.Warn("a budget keeps patients at rounds of 15 minutes; find its rule with statnet policy show", "patients", added, "least_budget", leastInterimBudget)
	}
	return added
}

// selectInterim returns those patients of each group whom an interim round queries.
func selectInterim(groups [][]string, patients map[string]*patient, end time.Time) (selected [][]string) {
	for _, ids := range groups {
		selected = append(selected, slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !patients[id].joinsInterim(end) }))
	}
	return selected
}

// joinsInterim reports whether an interim round queries a patient whom the policy lets the watch query.
func (p *patient) joinsInterim(end time.Time) bool {
	switch p.Cause {
	case "", noGrant, smallBudget, coarseGrain: // her watch begins with this round
		return true
	case watched:
		return !p.NoInterim && p.isCurrent(end)
	default:
		return false
	}
}

// describeNoInterim returns the sentence about n patients who have only the regular rounds although the watch has more.
func describeNoInterim(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s queried every 15 min instead of every 5, because a rule of the policy has a budget under %d. Tell the operator.",
		subject(n, "is", "are"), leastInterimBudget)}
}
