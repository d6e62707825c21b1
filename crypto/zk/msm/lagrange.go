package msm

import (
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/utils"
)

// Lagrange returns the inverse FFT of points over the domain that root generates, in natural order. It turns the multiples
// τ^i·P into L_i(τ)·P, where L_i are the domain's Lagrange polynomials. The number of points must be the order of root, a
// power of two, and points of the twist must lie in G2.
func Lagrange[P Point](points []P, root fr.Element) []P {
	n := len(points)
	factor := fr.NewElement(uint64(n))
	factor.Inverse(&factor)
	root.Inverse(&root)
	twiddles := make([]fr.Element, max(1, n/2))
	twiddles[0].SetOne()
	for i := 1; i < len(twiddles); i++ {
		twiddles[i].Mul(&twiddles[i-1], &root)
	}
	points = slices.Clone(points)
	for half := n / 2; half > 0; half /= 2 {
		points = butterflies(points, half, twiddles, factor)
	}
	Scale(points[:1], []fr.Element{factor})
	utils.BitReverse(points)
	return points
}

// butterflies returns the next layer of a decimation in frequency, on blocks of 2·half points. Every point but the first
// leaves the first block in exactly one layer. It is then also multiplied by factor, which saves a multiplication of its own.
func butterflies[P Point](points []P, half int, twiddles []fr.Element, factor fr.Element) []P {
	n := len(points)
	terms, at, scalars := make([]Term, 0, 2*n), make([]int32, 0, n/2), make([]fr.Element, 0, n/2)
	for i := range half {
		for j := i; j < n; j += 2 * half {
			low, high, by := int32(j), int32(j+half), twiddles[i*(n/2/half)]
			terms = append(terms, Term{low, low, false}, Term{low, high, false}, Term{high, low, false}, Term{high, high, true})
			if j == i {
				by.Mul(&by, &factor)
			}
			if !by.IsOne() {
				at, scalars = append(at, high), append(scalars, by)
			}
		}
	}
	points = Sums(points, terms, n)
	picked := make([]P, len(at))
	for i, j := range at {
		picked[i] = points[j]
	}
	Scale(picked, scalars)
	for i, j := range at {
		points[j] = picked[i]
	}
	return points
}
