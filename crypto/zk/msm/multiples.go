package msm

import (
	"math/bits"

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
	inParallel(table.degree(), len(out), 2*maxLanes, func(a *adder, from, to int) {
		terms, sizes := make([]int32, 0, (to-from)*windows), make([]int32, to-from)
		for i := range sizes {
			for w := range windows {
				if d, negative := digits[from+i].digit(c, w); d != 0 {
					terms = append(terms, (int32(w)+negative*int32(windows))<<(c-1)+d-1)
					sizes[i]++
				}
			}
		}
		sums := a.sumRuns(table, terms, sizes)
		for i := range sizes {
			out[from+i] = get[P](sums, i)
		}
	})
	return out
}

// newTable returns d·2^(c·w) times g at w·2^(c-1) + d - 1, for d from 1 to 2^(c-1), followed by the negatives.
func newTable[P Point](g P, c, windows int) *list {
	powers := newList(degreeOf[P](), c*windows) // 2^j times g
	put(powers, 0, &g)
	for j := 1; j < powers.len(); j++ {
		powers.set(j, powers, j-1)
		powers.addOne(j, powers, powers)
	}
	table := newList(powers.degree(), windows<<(c-1))
	inParallel(table.degree(), windows, 1, func(a *adder, w, _ int) {
		addends := a.addends[:0]
		for d := uint(1); d <= 1<<(c-1); d++ {
			for rest := d; rest != 0; rest &= rest - 1 {
				addends = append(addends, addend{int32(d - 1), int32(w*c + bits.TrailingZeros(rest))})
			}
		}
		a.addends = addends
		row := a.sumAll(powers, addends, 1<<(c-1))
		for j := range row.len() {
			table.set(w<<(c-1)+j, row, j)
		}
	})
	return table.withNegatives()
}
