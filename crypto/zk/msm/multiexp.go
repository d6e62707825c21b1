package msm

import (
	"iter"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Basis holds fixed points that are prepared for multi-scalar multiplications. It is safe for concurrent use.
type Basis[P Point] struct {
	points list    // the distinct points
	index  []int32 // for each given point, its position among them
}

// NewBasis copies points. It keeps equal points once: wires that occur only in the same constraint have the same point in
// a proving key, and adding their scalars costs far less than multiplying each.
func NewBasis[P Point](points []P) *Basis[P] {
	b := &Basis[P]{index: make([]int32, len(points))}
	seen, distinct := make(map[P]int32, len(points)), make([]P, 0, len(points))
	for i, p := range points {
		at, ok := seen[p]
		if !ok {
			at = int32(len(distinct))
			seen[p], distinct = at, append(distinct, p)
		}
		b.index[i] = at
	}
	b.points = listOf(distinct)
	return b
}

// Len returns the number of points that NewBasis was given.
func (b *Basis[P]) Len() int { return len(b.index) }

// MultiExp returns the sum of scalars[i] times point i, by Pippenger's bucket method on all processors. The caller passes
// exactly Len scalars.
func (b *Basis[P]) MultiExp(scalars []fr.Element) P {
	if len(scalars) != b.Len() {
		panic("msm: the number of scalars differs from the number of points")
	}
	m := idleMergers.Get().(*merger)
	defer idleMergers.Put(m)
	points, digits := m.mergeEqualScalars(b.points, b.index, scalars)
	c := bestWindow(digits, func(int) int { return 1 })
	windows := maxBitLen(digits)/c + 1

	// A task has enough digits to keep all lanes busy, and few enough for the cache.
	perTask := max(1, min(32*maxLanes/(len(digits)+1), windows/4))
	byBit := newList(points.degree, windows*c)
	shareRanges(windows, perTask, func(ranges iter.Seq2[int, int]) {
		a, release := borrowAdder(points.degree)
		defer release()
		for from, to := range ranges {
			buckets := a.fillBuckets(points, digits, c, from, to)
			copy(byBit.from(from*c), a.sumByBit(buckets, c, to-from).elements)
		}
	})
	return horner[P](byBit)
}

// fillBuckets returns 2^(c-1) buckets for each window in [from, to). Bucket k is the sum of the points whose digit is k+1,
// and of the negatives of those whose digit is -(k+1). The next call overwrites them.
func (a *adder) fillBuckets(points list, scalars []scalar, c, from, to int) list {
	a.addends = slices.Grow(a.addends, (to-from)*len(scalars))
	for w := from; w < to; w++ {
		for i := range scalars {
			if d, negative := scalars[i].digit(c, w); d != 0 {
				a.collect((w-from)<<(c-1)+int(d)-1, newTerm(i, negative))
			}
		}
	}
	return a.sumCollectedInto(list{points.degree, resize(&a.buckets, 2*points.degree*(to-from)<<(c-1))}, points)
}

// sumByBit returns c sums for each window, of which sum b has the buckets whose digit has bit b. It takes two additions per
// bucket: it first sums the buckets by the low and by the high half of their digit, and then these few sums by bit.
func (a *adder) sumByBit(buckets list, c, windows int) list {
	h := (c + 1) / 2 // bits of a half
	for j := range buckets.len() {
		w, d := j>>(c-1), j&(1<<(c-1)-1)+1
		for half, v := range [2]int{d & (1<<h - 1), d >> h} {
			if v != 0 && !buckets.isInfinity(j) {
				a.collect((2*w+half)<<h+v, newTerm(j, 0))
			}
		}
	}
	halves := a.sumCollected(buckets, 2*windows<<h)
	for j := range halves.len() {
		w, half := j>>(h+1), j>>h&1
		for b := range h {
			if j>>b&1 == 1 && !halves.isInfinity(j) {
				a.collect(w*c+half*h+b, newTerm(j, 0))
			}
		}
	}
	return a.sumCollected(halves, windows*c)
}
