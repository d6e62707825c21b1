package zk

import (
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
)

// Products of a key with a short secret are computed over the integers, by an
// FFT of twice the degree in the scalar field: a coefficient of
// (x + T·y)·u stays below 2^246, so nothing wraps and nothing is approximate.

// domains holds the FFT tables for each degree, made once (1 ms for 4096).
var domains sync.Map // int -> *fft.Domain

func domain(n int) *fft.Domain {
	if d, ok := domains.Load(n); ok {
		return d.(*fft.Domain)
	}
	d, _ := domains.LoadOrStore(n, fft.NewDomain(uint64(2*n)))
	return d.(*fft.Domain)
}

// spectrum is the FFT of a polynomial of n coefficients, at 2n points.
type spectrum []fr.Element

// transform returns the spectrum of coeffs, which it leaves unchanged.
func transform(coeffs []fr.Element) spectrum {
	s := make(spectrum, 2*len(coeffs))
	copy(s, coeffs)
	domain(len(coeffs)).FFT(s, fft.DIF)
	return s
}

func transformSmall(v []int8) spectrum {
	c := make([]fr.Element, len(v))
	for i, x := range v {
		c[i].SetInt64(int64(x))
	}
	return transform(c)
}

// transformRaw takes raw elements.
func transformRaw(v raw) spectrum {
	c := make([]fr.Element, len(v))
	for i := range v {
		c[i].Mul(&v[i], &two256)
	}
	return transform(c)
}

// addMul adds x·y to s.
func (s spectrum) addMul(x, y spectrum) spectrum {
	var t fr.Element
	for i := range s {
		t.Mul(&x[i], &y[i])
		s[i].Add(&s[i], &t)
	}
	return s
}

// reduce returns the product modulo X^n+1 and the quotient, n and n-1
// coefficients: full = reduced + quotient·(X^n+1). It uses up s.
func (s spectrum) reduce() (reduced, quotient []fr.Element) {
	n := len(s) / 2
	domain(n).FFTInverse(s, fft.DIT)
	reduced, quotient = s[:n], s[n:2*n-1]
	for i := range quotient {
		reduced[i].Sub(&reduced[i], &quotient[i])
	}
	return reduced, quotient
}
