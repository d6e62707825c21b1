package zk

import (
	"math/bits"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// lifted holds the integers of a polynomial's residue pairs, each in [0, Q). A
// centred one holds each signed number plus (Q-1)/2, so that none is negative.
type lifted struct {
	v       []int128
	centred bool
}

func lift(r Residues, centred bool) lifted {
	v := make([]int128, len(r.Q0))
	for i := range v {
		v[i] = crt(r.Q0[i], r.Q1[i])
		if centred {
			v[i] = v[i].add(halfQ).reduceOnce()
		}
	}
	return lifted{v, centred}
}

// reduceOnce returns x mod Q for x in [0, 2Q). It is branch-free because the
// outcome is random, and a misprediction costs more than the arithmetic.
func (x int128) reduceOnce() int128 {
	lo, borrow := bits.Sub64(x.lo, bigQ.lo, 0)
	hi, borrow := bits.Sub64(uint64(x.hi), uint64(bigQ.hi), borrow)
	keep := -borrow // all ones if x is below Q
	return int128{int64(hi ^ (hi^uint64(x.hi))&keep), lo ^ (lo^x.lo)&keep}
}

// powers are y^i for i < n, at which a verifier evaluates polynomials.
type powers []fr.Element

// newPowers requires n >= 4. It interleaves four chains of multiplications,
// because a single chain would be bound by latency.
func newPowers(y fr.Element, n int) powers {
	p := make(powers, n)
	p[0].SetOne()
	for i := 1; i < 4; i++ {
		p[i].Mul(&p[i-1], &y)
	}
	var fourth fr.Element
	fourth.Mul(&p[3], &y)
	for i := 4; i < n; i++ {
		p[i].Mul(&p[i-4], &fourth)
	}
	return p
}

// at returns x(y) + T·z(y), T = 2^128. An empty polynomial counts as zero. With
// centre, residues above Q/2 stand for negative numbers.
func (p powers) at(x, z Residues, centre bool) fr.Element {
	return p.atLifted(lift(x, centre), lift(z, centre))
}

func (p powers) atLifted(x, z lifted) fr.Element {
	sum, high := p.of(x), p.of(z)
	high.Mul(&high, &powersOfTwo[128])
	return *sum.Add(&sum, &high)
}

// of returns sum v_i·y^i. Products are added as integers of six words and
// reduced once at the end: v_i < 2^106, y^i < 2^254, and no more than 2^23 terms.
//
// Without AVX-512, gnark-crypto's Vector.InnerProduct reduces every product, and
// takes three times as long (BenchmarkInnerProduct).
func (p powers) of(x lifted) fr.Element {
	var s [6]uint64
	for i := range x.v {
		addProduct(&s, x.v[i].lo, uint64(x.v[i].hi), &p[i])
	}
	// Words of Montgomery forms: three words are below the modulus as they are.
	sum, high := fr.Element{s[0], s[1], s[2]}, fr.Element{s[3], s[4], s[5]}
	high.Mul(&high, &powersOfTwo[192])
	sum.Add(&sum, &high)
	if x.centred {
		shift := p.total(len(x.v))
		shift.Mul(&shift, &halfQElement)
		sum.Sub(&sum, &shift)
	}
	return sum
}

// addProduct adds (lo + 2^64·hi)·e to s.
func addProduct(s *[6]uint64, lo, hi uint64, e *fr.Element) {
	h0, t0 := bits.Mul64(lo, e[0])
	h1, t1 := bits.Mul64(lo, e[1])
	h2, t2 := bits.Mul64(lo, e[2])
	h3, t3 := bits.Mul64(lo, e[3])
	t1, c := bits.Add64(t1, h0, 0)
	t2, c = bits.Add64(t2, h1, c)
	t3, c = bits.Add64(t3, h2, c)
	t4 := h3 + c
	s[0], c = bits.Add64(s[0], t0, 0)
	s[1], c = bits.Add64(s[1], t1, c)
	s[2], c = bits.Add64(s[2], t2, c)
	s[3], c = bits.Add64(s[3], t3, c)
	s[4], c = bits.Add64(s[4], t4, c)
	s[5] += c

	h0, t0 = bits.Mul64(hi, e[0])
	h1, t1 = bits.Mul64(hi, e[1])
	h2, t2 = bits.Mul64(hi, e[2])
	h3, t3 = bits.Mul64(hi, e[3])
	t1, c = bits.Add64(t1, h0, 0)
	t2, c = bits.Add64(t2, h1, c)
	t3, c = bits.Add64(t3, h2, c)
	t4 = h3 + c
	s[1], c = bits.Add64(s[1], t0, 0)
	s[2], c = bits.Add64(s[2], t1, c)
	s[3], c = bits.Add64(s[3], t2, c)
	s[4], c = bits.Add64(s[4], t3, c)
	s[5] += t4 + c
}

// total returns the sum of the first n powers, (y^n - 1)/(y - 1).
func (p powers) total(n int) fr.Element {
	if n == 0 {
		return fr.Element{}
	}
	one, y := fr.One(), p[1]
	if y.IsOne() {
		return fr.NewElement(uint64(n))
	}
	var sum fr.Element
	sum.Mul(&p[n-1], &y)
	sum.Sub(&sum, &one)
	y.Sub(&y, &one)
	return *sum.Div(&sum, &y)
}

var halfQElement = fromInt128(halfQ)
