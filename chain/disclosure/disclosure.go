// Package disclosure audits cohort queries to prevent differencing attacks. A querier who learns
// the sum over a ward, and then the same sum without one patient or one hour, could subtract the
// two. The package suppresses data from each new query so that no linear combination of released
// sums isolates fewer than k patients, where k is the minimum cohort size that the policy sets.
//
// # Model
//
// An epoch is five minutes, and it is recorded for a patient if it has a heartbeat in a good
// signal. The package never sees heartbeats or results. It describes a result as a [Sum]: the
// recorded epochs of each patient that were added up. It learns these from the gateways'
// commitments or, without proofs, from declarations in their answers.
//
// Epochs that lie in exactly the same released sums form a group; see [Groups]. A linear
// combination of the sums weights all epochs of a group with one factor, so a group is the smallest
// unit that differencing can isolate.
//
// A set of epochs is dominated if its k-1 largest contributors hold more than 1 - 1/(4k) of it. For
// k = 3, two patients may hold at most 11/12 of the epochs. Any set with 1 to k-1 patients is
// dominated. Counting patients alone would not do, because one who recorded for five minutes hides
// no other's day. The threshold therefore requires the remaining patients to hold at least a
// quarter of an equal share, which is 1/k. The aim of the package is that no group is ever
// dominated.
//
// An [Audience] is one potential attacker: the results that it has seen, the value of k that
// applies to it ([Audience.K]), and the patients whose data it may query by name and can therefore
// subtract.
//
// # Ledger terms
//
// A leaf is one record of the ledger, and its index orders it in time. A BATCH record accepts the
// gateways' commitments. A query is registered by a QUERY record. Its TALLY fixes the sum and
// authorises its decryption, so the result counts as released from there on. Its END closes it. A
// profile is a query that releases one sum for each of up to 24 periods, called cells.
//
// # Use
//
//	requested sum ─▶ Plan ─▶ the part that may be released; the rest is suppressed
//	                  ▲
//	        Groups ───┘ the sums released to each audience so far
//
// [Plan] is the algorithm, and its comment states what it guarantees and what it does not.
// [Planner] applies it to a ledger: one verifier completes a query with [Planner.Plan], and before
// the sum is decrypted every approving verifier checks [Planner.MatchesPlan] and [Planner.MayDecrypt].
//
// The statistic patients is such a sum only under the stricter rules that exclusive.go states. A result for
// research also needs every gateway; see [IsResearch].
//
// Queries that name their patients are not audited. Neither are individual-level queries, whose
// querier could query every patient of the cohort by name. Their results enter no history.
package disclosure

import (
	"maps"
	"slices"

	"statnet/chain/record"
)

// sortedPatients returns the keys of a map in the same order on every machine.
func sortedPatients[V any](of map[record.Pseudonym]V) []record.Pseudonym {
	return record.SortPseudonyms(slices.Collect(maps.Keys(of)))
}

// dominated applies the dominance rule to the number of epochs of each patient: it reports whether
// the k-1 largest contributors hold more than 1 - 1/(4k) of them. The result is always true for 1
// to k-1 patients, and false for none.
func dominated(epochs map[record.Pseudonym]int, k int) bool {
	all, each := 0, make([]int, 0, len(epochs))
	for _, n := range epochs {
		all, each = all+n, append(each, n)
	}
	slices.Sort(each)
	rest := 0
	for _, n := range each[:max(len(each)-k+1, 0)] {
		rest += n
	}
	return rest*4*k < all
}
