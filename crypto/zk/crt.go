package zk

import (
	"math/bits"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// inverseQ0 is q0^-1 modulo q1.
const inverseQ0 = 2251662374637574

// bigQ is Q = q0·q1.
var bigQ = func() int128 {
	hi, lo := bits.Mul64(q0, q1)
	return int128{int64(hi), lo}
}()

// halfQ is (Q-1)/2: values above it stand for negative ones. Q is odd.
var halfQ = int128{bigQ.hi >> 1, bigQ.lo>>1 | uint64(bigQ.hi)<<63}

// shoupInverse is floor(2^64·inverseQ0/q1): one multiplication instead of a
// division for every residue (Shoup's method, ePrint 2012/470 section 3.1).
var shoupInverse, _ = bits.Div64(inverseQ0, 0, q1)

// crt returns the x in [0, Q) with the given residues:
// x0 + q0·((x1-x0)·q0^-1 mod q1).
func crt(x0, x1 uint64) int128 {
	d := x1 + 2*q1 - x0 // positive, below 2^55
	est, _ := bits.Mul64(shoupInverse, d)
	h := d*inverseQ0 - est*q1
	if h >= q1 {
		h -= q1
	}
	hi, lo := bits.Mul64(h, q0)
	lo, carry := bits.Add64(lo, x0, 0)
	return int128{int64(hi + carry), lo}
}

// raw is a vector that holds integers v_i in the words of field elements
// without the Montgomery factor, so that an element reads as v_i·2^-256. The
// next multiplication must supply the 2^256.
type raw = fr.Vector

// fold returns x_i + T·y_i as raw elements, T = 2^128. An empty polynomial
// counts as zero. With centre, residues above Q/2 stand for negative numbers.
func fold(x, y Residues, centre bool) raw {
	v := make(raw, max(len(x.Q0), len(y.Q0)))
	for i := range v {
		var xb, yb bool
		if i < len(x.Q0) {
			c := crt(x.Q0[i], x.Q1[i])
			v[i][0], v[i][1] = c.lo, uint64(c.hi)
			xb = centre && halfQ.less(c)
		}
		if i < len(y.Q0) {
			c := crt(y.Q0[i], y.Q1[i])
			v[i][2], v[i][3] = c.lo, uint64(c.hi)
			yb = centre && halfQ.less(c)
		}
		if xb {
			v[i].Sub(&v[i], &rawQ)
		}
		if yb {
			v[i].Sub(&v[i], &rawQT)
		}
	}
	return v
}

var (
	rawQ  = fr.Element{bigQ.lo, uint64(bigQ.hi), 0, 0}
	rawQT = fr.Element{0, 0, bigQ.lo, uint64(bigQ.hi)}
	// two256 is 2^256 as a field element: times a raw element it gives its
	// integer.
	two256 = func() (e fr.Element) {
		e.SetUint64(2)
		for range 8 {
			e.Square(&e)
		}
		return e
	}()
)

// unfold reads an element as x + T·y with signed |x|, |y| < 2^127 (and
// |x + T·y| < p/2).
func unfold(e *fr.Element) (x, y int128) {
	negative := e.LexicographicallyLargest()
	var m fr.Element
	if m = *e; negative {
		m.Neg(e)
	}
	w := m.Bits()
	x, y = int128{int64(w[1]), w[0]}, int128{int64(w[3]), w[2]}
	if x.hi < 0 {
		y = y.add(small(1))
	}
	if negative {
		x, y = x.neg(), y.neg()
	}
	return x, y
}

// fromInt128 returns x as a field element.
func fromInt128(x int128) fr.Element {
	negative := x.hi < 0
	if negative {
		x = x.neg()
	}
	e := fr.Element{x.lo, uint64(x.hi), 0, 0}
	e.Mul(&e, &two256)
	if negative {
		e.Neg(&e)
	}
	return e
}
