package disclosure

import (
	"encoding/binary"
	"maps"
	"slices"

	"statnet/chain/record"
)

// Squares records the results that showed the squares about each patient's own mean. These do not
// add up over time: that of a day less those of its halves is about the patients who have heartbeats
// in both. So in each such result at least k patients must have a selection of epochs that no other
// result has, and then no combination does without them.
type Squares struct {
	shown   [][]selection
	holders map[selection][]int // the indexes in shown that have it
}

// selection identifies the epochs of one patient in a sum.
type selection struct {
	patient record.Pseudonym
	epochs  string
}

// NewSquares returns the record before any result.
func NewSquares() *Squares { return &Squares{holders: map[selection][]int{}} }

func (x *Squares) clone() *Squares {
	return &Squares{shown: slices.Clip(x.shown), holders: maps.Clone(x.holders)}
}

// selectionsOf returns one selection for each patient of a sum, sorted by patient.
func selectionsOf(s Sum) (out []selection) {
	var name []byte
	for _, p := range patients(s) {
		at := uint64(0)
		name = name[:0]
		for _, x := range s[p] {
			name = binary.AppendUvarint(binary.AppendUvarint(name, x.From-at), x.To-x.From)
			at = x.To
		}
		out = append(out, selection{p, string(name)})
	}
	return out
}

// has reports whether a result with just these selections was shown. An empty one shows nothing.
func (x *Squares) has(s []selection) bool {
	return len(s) == 0 || slices.ContainsFunc(x.holders[s[0]], func(i int) bool { return slices.Equal(x.shown[i], s) })
}

// Add records a result that showed its squares.
func (x *Squares) Add(s Sum) {
	selections := selectionsOf(s)
	if x.has(selections) {
		return
	}
	for _, one := range selections {
		x.holders[one] = append(slices.Clip(x.holders[one]), len(x.shown)) // clones share the arrays
	}
	x.shown = append(x.shown, selections)
}

// MayShow reports whether the result of a sum may also show its squares to all audiences.
func MayShow(s Sum, to []Audience) bool {
	selections := selectionsOf(s)
	return !slices.ContainsFunc(to, func(a Audience) bool { return !a.maySee(selections) })
}

func (a Audience) maySee(next []selection) bool {
	x := a.Seen
	if x.has(next) {
		return true
	}
	if unique, unknown := a.countHeldBy(next, 0); unknown > 0 && unique < a.K {
		return false
	}
	lost := map[int]int{} // by earlier result: its unique selections that the new one repeats
	for _, one := range next {
		if holders := x.holders[one]; len(holders) == 1 && a.Knows(one.patient) == 0 {
			lost[holders[0]]++
		}
	}
	for i, n := range lost {
		// A result has fewer than K already only if rights have changed since it was shown.
		if unique, _ := a.countHeldBy(x.shown[i], 1); unique >= a.K && unique-n < a.K {
			return false
		}
	}
	return true
}

// countHeldBy counts the selections of patients whom the audience does not know by name, and those
// of them that exactly so many shown results have.
func (a Audience) countHeldBy(selections []selection, results int) (held, unknown int) {
	for _, one := range selections {
		if a.Knows(one.patient) > 0 {
			continue
		}
		if unknown++; len(a.Seen.holders[one]) == results {
			held++
		}
	}
	return held, unknown
}
