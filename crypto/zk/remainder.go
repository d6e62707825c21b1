package zk

import (
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// remainder is a public coefficient minus the product of key and secret,
// written as e - Q·r with e centred.
type remainder struct {
	e int128
	r int64
}

// newRemainders splits x + T·y into the remainders of x and y.
func newRemainders(d *fr.Element) (x, y remainder) {
	u, v := unfold(d)
	x.e, x.r = splitQ(u)
	y.e, y.r = splitQ(v)
	return x, y
}

// remaindersOf returns those of x + T·y - product in both lanes. The shorter of x and y continues
// with zeros.
func remaindersOf(x, y Residues, product []fr.Element) (low, high []remainder) {
	d := integers(fold(x, y, false))
	low, high = make([]remainder, len(d)), make([]remainder, len(d))
	for i := range d {
		low[i], high[i] = newRemainders(d[i].Sub(&d[i], &product[i]))
	}
	return low, high
}

// errorsAre reports whether the errors are the first of those in want.
func errorsAre(v []remainder, want []int8) bool {
	for i := range v {
		if v[i].e != small(int64(want[i])) {
			return false
		}
	}
	return true
}

// quotientsFit reports whether every quotient lies in [-size/2, size/2). It fails
// with probability 2e-13 for fresh randomness.
func quotientsFit(v []remainder, size int64) bool {
	for i := range v {
		if v[i].r < -size/2 || v[i].r >= size/2 {
			return false
		}
	}
	return true
}

// errorsFit reports whether every |e| is at most bound.
func errorsFit(v []remainder, bound int64) bool {
	for i := range v {
		if e, ok := v[i].e.int64(); !ok || e < -bound || e > bound {
			return false
		}
	}
	return true
}

// within8 reports whether every |x| is at most bound.
func within8(v []int8, bound int8) bool {
	for _, x := range v {
		if x < -bound || x > bound {
			return false
		}
	}
	return true
}

// integers takes Montgomery's factor out of raw elements, in place.
func integers(v raw) []fr.Element {
	for i := range v {
		v[i].Mul(&v[i], &two256)
	}
	return v
}

// assign sets inputs of a circuit.
func assign[T any](to []frontend.Variable, from []T) {
	for i := range to {
		to[i] = from[i]
	}
}

// tally counts how often each of 0..size-1 occurs. Others are not counted: the
// lookup that they are in cannot be satisfied.
func tally(size int, lists ...[]uint64) []uint64 {
	count := make([]uint64, size)
	for _, l := range lists {
		for _, v := range l {
			if v < uint64(size) {
				count[v]++
			}
		}
	}
	return count
}
