package msm

import (
	"math/bits"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Multiples returns scalars[i] times g for each i, on all processors. It builds a table of every digit of every window
// times g, so that a multiple costs one addition per window and no doubling.
func Multiples[P Point](g P, scalars []fr.Element) []P {
	digits := make([]scalar, len(scalars))
	for i := range scalars {
		digits[i] = newScalar(&scalars[i])
	}
	c := bestWindow(digits, func(c int) int { return c / 2 })
	windows := (scalarBits-1)/c + 1
	table, out := newTable(g, c, windows), make([]P, len(scalars))
	inParallel(table.degree, len(out), 2*maxLanes, func(a *adder, from, to int) {
		for i := from; i < to; i++ {
			for w := range windows {
				if d, negative := digits[i].digit(c, w); d != 0 {
					a.collect(i-from, newTerm(w<<(c-1)+int(d)-1, negative))
				}
			}
		}
		sums := a.sumCollected(table, to-from)
		for i := from; i < to; i++ {
			out[i] = decode[P](sums.at(i - from))
		}
	})
	return out
}

// newTable returns d·2^(c·w) times g at w·2^(c-1) + d - 1, for d from 1 to 2^(c-1).
func newTable[P Point](g P, c, windows int) list {
	powers := listOf(slices.Repeat([]P{g}, c*windows)) // becomes 2^j times g
	for j := 1; j < powers.len(); j++ {
		addOne(powers.at(j), powers.at(j-1), powers.at(j-1))
	}
	table := newList(powers.degree, windows<<(c-1))
	inParallel(table.degree, windows, 1, func(a *adder, w, _ int) {
		for d := 1; d <= 1<<(c-1); d++ {
			for rest := uint(d); rest != 0; rest &= rest - 1 {
				a.collect(d-1, newTerm(w*c+bits.TrailingZeros(rest), 0))
			}
		}
		copy(table.from(w<<(c-1)), a.sumCollected(powers, 1<<(c-1)).elements)
	})
	return table
}
