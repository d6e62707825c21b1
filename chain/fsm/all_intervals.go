package fsm

import (
	"slices"

	"statnet/chain/record"
	"statnet/stat"
)

// This file holds the rule for the parameter all=1, which [State.Authorise] applies. The querier
// tries the parameter there, and shows the text of a refusal as the reason why her result lacks all
// intervals.
//
// The parameter changes neither the rule that allows a query, nor its cost, nor what it repeats.
// Disclosure control need not know it, because the new sums are additive over the same epochs as the
// others. That holds only if they cover the whole window, hence [State.AllFrom].

// maxAllDays is [stat.MaxAllEpochs] in days.
const maxAllDays = stat.MaxAllEpochs * stat.EpochSeconds / (24 * 3600)

// checkAllCounted refuses a query with all=1 unless gateways count all intervals in its whole window.
func (s *State) checkAllCounted(q *record.Query) error {
	spec, _ := stat.ParseSpec(q.Statistic, q.Params) // authorise refuses a malformed one
	switch {
	case !spec.All:
		return nil
	case !s.Has(AllIntervals):
		return refuse(Malformed, "the ledger awaits its upgrade; see statnet status")
	case !s.CountsAll():
		return refuseByPolicy("P9", "the proof keys are too old; an operator replaces them with statnet ceremony run")
	case q.From < s.AllFrom():
		return refuseByPolicy("P9", "the window begins before %s, when their counting began", formatUnix(s.AllFrom()))
	case q.To-q.From > stat.MaxAllEpochs*stat.EpochSeconds:
		return refuseByPolicy("P0", "the window is longer than %d days", maxAllDays)
	}
	return nil
}

// checkAllGranted refuses an audited query with all=1 unless its rule also lists rmssd. The new sums
// give an RMSSD, which the officers who signed a grant of variance alone did not grant.
func (g grant) checkAllGranted(spec stat.Spec) error {
	if !spec.All || slices.Contains(g.Statistics, string(stat.RMSSD)) {
		return nil
	}
	return refuseByPolicy("P1", "the policy rule that grants %s does not also grant rmssd", spec.Statistic)
}
