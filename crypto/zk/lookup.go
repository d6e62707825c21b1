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

// sumOf adds any number of variables in one pass: adding them one by one would
// copy ever longer expressions.
func sumOf(api arithmetic, v []frontend.Variable) frontend.Variable {
	switch len(v) {
	case 0:
		return 0
	case 1:
		return v[0]
	}
	return api.Add(v[0], v[1], v[2:]...)
}

// upTo returns the table of constants 0..n-1.
func upTo(n int) []frontend.Variable {
	t := make([]frontend.Variable, n)
	for i := range t {
		t[i] = i
	}
	return t
}

// shifted returns v·2^bits.
func shifted(api arithmetic, v frontend.Variable, bits int) frontend.Variable {
	return api.Mul(v, pow2(bits))
}

// joinBytes returns the number whose bytes, low first, are b.
func joinBytes(api arithmetic, b []frontend.Variable) frontend.Variable { return join(api, 8, b...) }

// splitBytes assigns the low bytes of v, low first.
func splitBytes(to []frontend.Variable, v uint64) {
	for i := range to {
		to[i] = v & 0xff
		v >>= 8
	}
}
