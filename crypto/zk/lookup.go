package zk

import "github.com/consensys/gnark/frontend"

// lookup constrains every query to be an entry of table, whose entries are
// distinct constants: the sum over queries q of 1/(x-q) equals the sum over
// entries t of m_t/(x-t), a rational identity in x (logarithmic derivatives,
// ePrint 2022/1530). mult holds for each entry the number of queries equal to
// it. A query outside of the table leaves a pole whose residue is its number of
// occurrences, which is not 0 modulo p.
//
// The caller has committed, before x, to every value that a query depends on and
// to mult; the library's own range check takes mult from a hint and cannot.
// Costs one constraint per query and per entry, and one more.
func lookup(api frontend.API, x frontend.Variable, table, mult, queries []frontend.Variable) {
	left := make([]frontend.Variable, len(queries))
	for i, q := range queries {
		left[i] = api.Inverse(api.Sub(x, q))
	}
	right := make([]frontend.Variable, len(table))
	for i, t := range table {
		right[i] = api.DivUnchecked(mult[i], api.Sub(x, t))
	}
	api.AssertIsEqual(sumOf(api, left), sumOf(api, right))
}
