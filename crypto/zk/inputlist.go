package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// inputList is the one list of the inputs that a circuit commits to before its first challenge. The
// commitment, the lookups and their multiplicities all follow from it, so no value can be looked up
// and yet be chosen after the challenge.
type inputList struct {
	checks []rangeCheck
	others []frontend.Variable // which no lookup bounds
}

// rangeCheck requires that each query is an entry of the table, by the identity of logarithmic
// derivatives (ePrint 2022/1530) at a challenge x:
//
//	Σ weight/(x - query) = Σ count/(x - entry)
//
// A query outside the table leaves a pole, whose residue is the sum of its weights. Weights must be
// bits, so that this sum is zero only if each is. A check costs one constraint for each query and
// each entry. Queries and entries must be linear in the inputs.
type rangeCheck struct {
	group   group
	table   []frontend.Variable
	counts  []frontend.Variable // inputs: the multiplicity of each entry
	queries []frontend.Variable
	weights []frontend.Variable // of the first queries; the others have the weight 1
}

// byteCheck bounds the numbers, and requires that further values are bytes. weights belong to the
// first of those values.
func byteCheck(a arithmetic, counts []frontend.Variable, numbers []number, values, weights []frontend.Variable) rangeCheck {
	queries := concat(values)
	for _, n := range numbers {
		queries = append(queries, n.rangeQueries(a)...)
	}
	return rangeCheck{"bytes", upTo(256), counts, queries, weights}
}

// allWeights returns the weight of every query.
func (r rangeCheck) allWeights() []frontend.Variable {
	weights := concat(r.weights)
	for len(weights) < len(r.queries) {
		weights = append(weights, 1)
	}
	return weights
}

// commit returns the challenge that follows a commitment to the list. For an expression, gnark
// commits to every input in it.
func (l inputList) commit(c constrainer) (frontend.Variable, error) {
	all := concat(l.others)
	for _, r := range l.checks {
		all = concat(all, r.table, r.counts, r.queries, r.weights)
	}
	return commit(c, all...)
}

// lookUp makes all range checks. The challenge x must follow the list's commitment.
func (l inputList) lookUp(c constrainer, x frontend.Variable) {
	for _, r := range l.checks {
		c.equal(r.group, poles(c, x, r.allWeights(), r.queries), poles(c, x, r.counts, r.table))
	}
}

// poles returns Σ weights_i/(x - at_i).
func poles(c constrainer, x frontend.Variable, weights, at []frontend.Variable) frontend.Variable {
	terms := blank(len(at))
	for i := range at {
		terms[i] = c.DivUnchecked(weights[i], c.Sub(x, at[i]))
	}
	return sumOf(c, terms)
}

// count assigns the multiplicities. A query outside its table is not counted, and the check then
// cannot be satisfied.
func (l inputList) count() {
	for _, r := range l.checks {
		occurs := map[fr.Element]fr.Element{}
		for i, w := range r.allWeights() {
			query, weight := elementOf(r.queries[i]), elementOf(w)
			sum := occurs[query]
			occurs[query] = *sum.Add(&sum, &weight)
		}
		for i, v := range r.table {
			entry := elementOf(v)
			r.counts[i] = occurs[entry]
			delete(occurs, entry) // a table may repeat an entry
		}
	}
}

// consecutive returns the table from, from + 1, …, to.
func consecutive(from, to int) []frontend.Variable {
	table := blank(to - from + 1)
	for i := range table {
		table[i] = from + i
	}
	return table
}

// grid returns the table of all i·across + j·down with i < width and j < height. Two values that
// are looked up as one such entry cannot carry into each other.
func grid(width int, across frontend.Variable, height int, down frontend.Variable) []frontend.Variable {
	var a assigner
	across, down = elementOf(across), elementOf(down)
	table := make([]frontend.Variable, 0, width*height)
	for j := range height {
		row := a.Mul(j, down)
		for i := range width {
			table = append(table, a.Add(row, a.Mul(i, across)))
		}
	}
	return table
}
