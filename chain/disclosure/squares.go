package disclosure

import (
	"encoding/binary"
	"maps"
	"slices"

	"statnet/chain/record"
)

// Squares records the results that included within-patient sums of squares, which are taken about
// each patient's own mean. These are not additive over time, so [Groups] does not cover them: the
// value for a day minus those for its halves depends only on the patients with heartbeats in both.
//
// The rule for them is that each such result has at least k patients with a selection of epochs
// that no other such result has. Those k terms cancel in no linear combination.
type Squares struct {
	released [][]selection
	holders  map[selection][]int // for each selection, the indexes in released that contain it
}

// selection identifies the epochs of one patient in a sum.
type selection struct {
	patient record.Pseudonym
	epochs  string
	end     uint64 // of the last span
}

// NewSquares returns an empty record.
func NewSquares() *Squares { return &Squares{holders: map[selection][]int{}} }

func (x *Squares) clone() *Squares {
	return &Squares{released: slices.Clip(x.released), holders: maps.Clone(x.holders)}
}

// selectionsOf returns one selection for each patient of a sum, sorted by patient.
func selectionsOf(s Sum) (out []selection) {
	var name []byte
	for _, p := range sortedPatients(s) {
		at := uint64(0)
		name = name[:0]
		for _, x := range s[p] {
			name = binary.AppendUvarint(binary.AppendUvarint(name, x.From-at), x.To-x.From)
			at = x.To
		}
		out = append(out, selection{p, string(name), at})
	}
	return out
}

// contains reports whether a result with exactly these selections was released. An empty result
// reveals nothing and counts as released.
func (x *Squares) contains(s []selection) bool {
	return len(s) == 0 || slices.ContainsFunc(x.holders[s[0]], func(i int) bool { return slices.Equal(x.released[i], s) })
}

// Add records a result that included its squares.
func (x *Squares) Add(s Sum) {
	selections := selectionsOf(s)
	if x.contains(selections) {
		return
	}
	for _, one := range selections {
		x.holders[one] = append(slices.Clip(x.holders[one]), len(x.released)) // clones share the arrays
	}
	x.released = append(x.released, selections)
}

// MayReleaseSquares reports whether the result of a sum may include its within-patient sums of
// squares for all audiences; see [Squares] for the rule.
func MayReleaseSquares(s Sum, to []Audience) bool {
	selections := selectionsOf(s)
	return !slices.ContainsFunc(to, func(a Audience) bool { return !a.maySeeSquares(selections) })
}

func (a Audience) maySeeSquares(next []selection) bool {
	x := a.Squares
	if x.contains(next) {
		return true
	}
	if unique, unknown := a.countHeldBy(next, 0); unknown > 0 && unique < a.K {
		return false
	}
	lost := map[int]int{} // by earlier result: its unique selections that the new one repeats
	for _, one := range next {
		if holders := x.holders[one]; len(holders) == 1 && !a.knows(one) {
			lost[holders[0]]++
		}
	}
	for i, n := range lost {
		// A result has fewer than K already only if rights have changed since its release.
		if unique, _ := a.countHeldBy(x.released[i], 1); unique >= a.K && unique-n < a.K {
			return false
		}
	}
	return true
}

// knows reports whether the audience could query all epochs of a selection by name.
func (a Audience) knows(one selection) bool { return one.end <= a.KnownBefore(one.patient) }

// countHeldBy considers the selections that the audience does not know by name. It
// returns how many of them occur in exactly the given number of released results, and their total.
func (a Audience) countHeldBy(selections []selection, results int) (held, unknown int) {
	for _, one := range selections {
		if a.knows(one) {
			continue
		}
		if unknown++; len(a.Squares.holders[one]) == results {
			held++
		}
	}
	return held, unknown
}
