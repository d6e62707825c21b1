package querier

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"statnet/chain/receipt"
)

// These lists name members of result.json by their paths in [figures], with "*" for a patient. An audit
// confirms a result only if all members agree that are not in uncompared.
var (
	// uncompared members are prose, describe the querier's own run, or need more of the ledger than a receipt has.
	uncompared = strings.Fields(`finding notes partial left_out individual_level handling timing_ms window/requested
		providers/asked providers/excluded
		verification/status verification/proofs verification/keys verification/reverified verification/epochs verification/verifiers
		verification/quorum verification/fault_model verification/receipt verification/not_checked verification/warnings
		value/*/missing value/*/admitted value/*/elsewhere`)

	// exact members fail the audit if they differ. The others only prevent its confirmation: the events and rates of a
	// trend differ between honest releases, and a later release may add members.
	exact = slices.Concat(newInTrends, strings.Fields(`schema query_id window/from window/to stat signal unit value quantile resolution
		also beats patients sums parts all_intervals per_patient coverage providers/included verification/answers verification/checkpoint
		value/*/patient value/*/beats value/*/rejected_beats value/*/recorded_seconds`))

	// newInTrends are the members that the trends of older releases lack.
	newInTrends = strings.Fields(`cohort named_patients eligible_patients
		value/*/rr_variance value/*/rr_mean value/*/rr_sdnn value/*/rr_rmssd value/*/rr_pnn50`)
)

// syntheticPatients is exact only for a sum, because older releases counted otherwise.
const syntheticPatients = "providers/synthetic_patients"

// intervals is absent from the results of 0.11. It is not exact, because processors may round its last digit differently.
const intervals = "ci95"

// kindOfMember returns a member's path with "*" for its patient.
func kindOfMember(name string) string {
	if strings.HasPrefix(name, "value/") {
		return "value/*/" + path.Base(name)
	}
	return name
}

// namesOf returns the sorted names of the members that either result has.
func namesOf(stated, computed figures) []string {
	all := maps.Clone(stated)
	maps.Copy(all, computed)
	return slices.Sorted(maps.Keys(all))
}

// compareFigures returns an error if an exact member differs, and otherwise the names of the other members that do.
// It leaves the patients' cohorts to [compareCohorts].
func compareFigures(stated, computed figures, isTrend bool) (doubted []string, err error) {
	isStated := map[string]bool{} // by kind: a release writes a member for all patients or for none
	for name := range stated {
		isStated[kindOfMember(name)] = true
	}
	for _, name := range namesOf(stated, computed) {
		kind := kindOfMember(name)
		mayBeAbsent := isTrend && slices.Contains(newInTrends, kind) && !isStated[kind]
		switch {
		case kind == "value/*/missing" && computed[name] == "": // its reason is not compared, but this patient has data
			doubted = append(doubted, path.Base(name))
		case stated[name] == computed[name], slices.Contains(uncompared, kind), kind == cohortsOfPatient:
		case stated[name] == "" && (mayBeAbsent || name == intervals):
		case slices.Contains(exact, kind), kind == syntheticPatients && !isTrend:
			cause := fmt.Errorf("result.json has %.400s, but the audit gives %.400s", cmp.Or(stated[name], "none"), cmp.Or(computed[name], "none"))
			return nil, &receipt.Failure{Check: "result", Item: name, Err: cause}
		default:
			doubted = append(doubted, path.Base(name))
		}
	}
	return unique(doubted), nil
}
