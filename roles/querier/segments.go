package querier

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// A patient with several segments may occur in two answers, or twice in one. Gateways count and
// square each occurrence by itself, and this file keeps that out of the figures about patients.

// summedPatients returns the patients of the accepted answers, once for each occurrence.
func summedPatients(query *fsm.Query) (all []record.Pseudonym) {
	for _, gateway := range query.AcceptedGateways() {
		all = append(all, query.Answers[gateway].Record.AllPatients()...)
	}
	return all
}

// computeStatistic evaluates spec on the decrypted sums of a query.
func computeStatistic(spec stat.Spec, sums stat.Sums, query *fsm.Query) (result stat.Result, err error) {
	patients := query.Participants()
	segmented := uint64(len(summedPatients(query))) > patients
	if segmented {
		result, err = stat.ComputeSegments(spec, sums, query.Minimum, patients)
	} else {
		result, err = stat.ComputeCohort(spec, sums, query.Minimum)
	}
	if segmented || spec.Undivided {
		result.ExplainUndivided(whyUndivided(query))
	}
	if sums.Patients == 0 && result.PerPatient == nil { // every beat was rejected
		result.Patients.Count = patients
	}
	return result, err
}

// whyUndivided says why a result has no within-patient squares that could be used.
func whyUndivided(query *fsm.Query) string {
	occurs := map[record.Pseudonym]int{}
	for _, p := range summedPatients(query) {
		occurs[p]++
	}
	why := "together with an earlier result about some of the same time they could identify a few patients"
	for _, p := range query.Patients {
		// Without proofs the plan precedes the answers, so it counts segments without heartbeats, too.
		if len(query.Record.Spans(p)) < 2 || query.Proven() && occurs[p] < 2 {
			continue
		}
		if stays := slices.DeleteFunc(slices.Clone(query.Record.StaysOf(p)), func(x record.Stay) bool { return !x.Covered() }); len(stays) > 1 {
			return "a patient moved or was readmitted in this window, and her stays are summed separately"
		}
		why = "suppressed time divides the recording of a patient"
	}
	return why
}

// countSynthetic returns how many patients of a result have synthetic data. An answer counts them without
// naming them, so the number may be too high if a patient moved from or to a gateway that has both kinds.
func countSynthetic(query *fsm.Query) (n uint64) {
	var named []record.Pseudonym
	for _, gateway := range query.AcceptedGateways() {
		if a := query.Answers[gateway].Record; a.Synthetic == uint64(a.Patients()) {
			named = append(named, a.AllPatients()...)
		} else {
			n += a.Synthetic
		}
	}
	return min(n+uint64(len(record.SortPseudonyms(named))), query.Participants())
}
