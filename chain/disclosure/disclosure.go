// Package disclosure audits cohort queries to prevent differencing attacks: no linear combination
// of released sums may isolate fewer than k patients.
//
//	requested sum ─▶ Plan ─▶ the part that may be released; the rest is suppressed
//	                  ▲
//	        Groups ───┘ the sums released to each audience so far
//
// Recorded epochs that lie in exactly the same released sums form a group, and every linear
// combination of the sums weights a group with one factor. It therefore suffices that a new sum
// takes each group whole, or splits it into two parts that both pass the dominance rule.
//
// The package sees only in which epochs of five minutes a patient has heartbeats. It learns that
// from commitments or, without proofs, from the gateways' answers.
package disclosure

import (
	"maps"
	"slices"

	"statnet/chain/record"
)

// patients returns the keys of a map in the same order on every machine.
func patients[V any](of map[record.Pseudonym]V) []record.Pseudonym {
	return record.SortPseudonyms(slices.Collect(maps.Keys(of)))
}

// few applies the dominance rule: it reports whether the k-1 patients with the most epochs hold
// more than 1 - 1/(4k) of them. That is always so for 1 to k-1 patients.
func few(time map[record.Pseudonym]int, k int) bool {
	all, each := 0, make([]int, 0, len(time))
	for _, n := range time {
		all, each = all+n, append(each, n)
	}
	slices.Sort(each)
	rest := 0
	for _, n := range each[:max(len(each)-k+1, 0)] {
		rest += n
	}
	return rest*4*k < all
}
