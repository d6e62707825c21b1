package zk

import (
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/utils"
)

// divider divides by X^n - 1 on the coset of g, where that is the constant z. Its tables combine the factors that
// gnark-crypto's inverse and coset FFTs would apply one by one. Read-only.
type divider struct {
	domain             *fft.Domain
	toCoset, fromCoset fr.Vector  // g^i and 1/(g^i·n³·z), in bit-reversed order
	scale              fr.Element // 1/(n·z)
}

func newDivider(d *fft.Domain) divider {
	powersOf := func(g fr.Element) fr.Vector {
		table := make(fr.Vector, d.Cardinality)
		fft.BuildExpTable(g, table)
		utils.BitReverse(table)
		return table
	}
	v := divider{domain: d, toCoset: powersOf(d.FrMultiplicativeGen), fromCoset: powersOf(d.FrMultiplicativeGenInv)}
	z := vanishing(d, d.FrMultiplicativeGen)
	v.scale.Div(&d.CardinalityInv, &z)
	var factor fr.Element
	v.fromCoset.ScalarMul(v.fromCoset, factor.Square(&d.CardinalityInv).Mul(&factor, &v.scale))
	return v
}

// quotient returns the coefficients of (A·B - C)/(X^n - 1) in bit-reversed order, as the key has them, and overwrites the
// rows of s. C is subtracted as coefficients: six FFTs instead of seven.
func (v *divider) quotient(s *solution) fr.Vector {
	for _, row := range []fr.Vector{s.a, s.b} {
		row.Mul(v.interpolate(row), v.toCoset)
		v.domain.FFT(row, fft.DIT)
	}
	h := s.a
	h.Mul(s.a, s.b)
	h.Mul(v.interpolate(h), v.fromCoset)
	s.c.ScalarMul(v.interpolate(s.c), &v.scale)
	h.Sub(h, s.c)
	return h
}

// interpolate replaces a polynomial's values by n times its coefficients, in bit-reversed order.
func (v *divider) interpolate(values fr.Vector) fr.Vector {
	slices.Reverse(values[1:]) // makes the FFT its own inverse, but for the factor n
	v.domain.FFT(values, fft.DIF)
	return values
}

// vanishing returns y^n - 1, where n is the size of the domain.
func vanishing(d *fft.Domain, y fr.Element) fr.Element {
	one := fr.One()
	y.Exp(y, new(big.Int).SetUint64(d.Cardinality))
	return *y.Sub(&y, &one)
}
