package querier

import (
	"maps"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// A patient in pure bigeminy has no accepted interval, so the sums do not count her. An individual-level
// answer with all intervals includes her nevertheless, and an audited one only if she has a pause.

// computeResult is [computeStatistic], but takes the number of patients of a result with all intervals
// from the ledger. That number meets the minimum only if the query is not audited.
func computeResult(spec stat.Spec, sums stat.Sums, query *fsm.Query) (stat.Result, error) {
	includesBigeminy, patients := spec.All && !query.Audited(), query.Participants()
	met := *query
	if includesBigeminy && patients >= query.Minimum {
		met.Minimum = 1
	}
	result, err := computeStatistic(spec, sums, &met)
	if result.AllIntervals == nil {
		return result, err
	}
	result.Patients.Count = patients
	if sums.Patients > 0 { // otherwise a note says that there are no accepted beats
		result.OnlyInAll = countOnlyInAll(summedPatients(query), sums.Patients)
	}
	return result, err
}

// countOnlyInAll bounds the number of patients without an accepted interval. The sums tell only how many
// of their occurrences have one, and a patient with several segments may occur several times.
func countOnlyInAll(occurrences []record.Pseudonym, withAccepted uint64) (n stat.Bounds) {
	occurs := map[record.Pseudonym]uint64{}
	for _, p := range occurrences {
		occurs[p]++
	}
	patients, rest := uint64(len(occurs)), uint64(len(occurrences))
	n.Least = patients - min(patients, withAccepted)
	for _, times := range slices.Sorted(maps.Values(occurs)) {
		if rest -= times; rest >= withAccepted {
			n.Most++
		}
	}
	return n
}

// mayOmitBigeminy reports whether an audited result with all intervals lacks a patient or a stay whose
// gateway has read its sums. It depends only on the ledger.
func (a *Result) mayOmitBigeminy() bool {
	if !a.Ask.Spec.All || !a.Query.Audited() {
		return false
	}
	for gateway, answer := range a.Query.Answers {
		included := answer.Record.AllPatients()
		isOmitted := func(x fsm.Segment) bool { return !slices.Contains(included, x.Patient) }
		hasRead := !answer.Record.Declined() || answer.Record.Outcome == record.DeclinedNoData
		if hasRead && slices.ContainsFunc(a.Query.SegmentsAt(gateway), isOmitted) {
			return true
		}
	}
	return false
}
