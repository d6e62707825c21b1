package msm

import (
	"math/bits"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// scalar is a field element as the integer of least magnitude, so that a small negative value has few digits.
type scalar struct {
	magnitude [4]uint64 // below 2^253, least significant word first
	negative  bool
}

// scalarBits is the length of a magnitude, and one more bit for the carry of signed digits.
const scalarBits = fr.Bits

func newScalar(e *fr.Element) scalar {
	var negated fr.Element
	plus, minus := e.Bits(), negated.Neg(e).Bits()
	if minus[3] < plus[3] {
		return scalar{minus, true}
	}
	return scalar{plus, false}
}

func (s *scalar) bitLen() int {
	for i := 3; i >= 0; i-- {
		if s.magnitude[i] != 0 {
			return 64*i + bits.Len64(s.magnitude[i])
		}
	}
	return 0
}

// maxBitLen returns the length of the longest magnitude in bits.
func maxBitLen(scalars []scalar) (n int) {
	for i := range scalars {
		n = max(n, scalars[i].bitLen())
	}
	return n
}

// digit returns digit w of s to the base 2^c in Booth's signed recoding: its magnitude, at most 2^(c-1), and 1 if it is
// negative. A digit depends only on its own bits and on the one below them, so windows are independent of each other.
func (s *scalar) digit(c, w int) (magnitude, negative int32) {
	v := s.magnitude[0] << 1
	if w > 0 {
		at := uint(w*c - 1)
		v = s.magnitude[at/64] >> (at % 64)
		if at/64 < 3 {
			v |= s.magnitude[at/64+1] << (64 - at%64)
		}
	}
	v &= 1<<(c+1) - 1
	negative = int32(v >> c)
	magnitude = int32(v+1)>>1 - negative<<c
	magnitude = (magnitude ^ -negative) + negative
	if s.negative {
		negative ^= 1
	}
	return magnitude, negative
}

// bestWindow returns the number of bits per digit that needs the fewest additions, if each digit costs one, and each of
// the 2^(c-1) magnitudes of each window costs overhead(c).
func bestWindow(scalars []scalar, overhead func(c int) int) (best int) {
	var byLength [scalarBits]int
	longest := 0
	for i := range scalars {
		n := scalars[i].bitLen()
		byLength[n]++
		longest = max(longest, n)
	}
	least := 0
	for c := 2; c <= 16; c++ {
		cost := (longest/c + 1) << (c - 1) * overhead(c)
		for n, count := range byLength {
			cost += count * (n/c + 1)
		}
		if best == 0 || cost < least {
			best, least = c, cost
		}
	}
	return best
}
