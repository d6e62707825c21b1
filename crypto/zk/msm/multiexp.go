package msm

import (
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Basis holds fixed points that are prepared for multi-scalar multiplications. It is safe for concurrent use.
type Basis[P Point] struct {
	points *list   // the distinct points
	index  []int32 // for each given point, its position among them
}

// NewBasis copies points. It keeps equal points once: wires that occur only in the same constraint have the same point in
// a proving key, and adding their scalars is a thousand times cheaper than multiplying each.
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
	points, digits := b.mergeEqualScalars(scalars)
	c := bestWindow(digits, func(int) int { return 1 })
	windows := (scalarBits-1)/c + 1

	// A task has enough digits to fill an adder's lanes, and few enough for the cache.
	perTask := max(1, min(16*maxLanes/(len(digits)+1), windows/4))
	byBit := newList(points.degree(), windows*c)
	inParallel(points.degree(), windows, perTask, func(a *adder, from, to int) {
		buckets := a.fillBuckets(points, digits, c, from, to)
		sums := a.sumByBit(buckets, c, to-from)
		for j := range sums.len() {
			byBit.set(from*c+j, sums, j)
		}
	})
	return horner[P](byBit)
}

// mergeEqualScalars returns the distinct scalars other than zero, and for each the sum of its points, followed by the
// negatives of these sums. A lookup has a wire 1/(x-q) for every query q, but few of them differ.
func (b *Basis[P]) mergeEqualScalars(scalars []fr.Element) (*list, []scalar) {
	merged := make([]fr.Element, b.points.len())
	for i, at := range b.index {
		merged[at].Add(&merged[at], &scalars[i])
	}
	seen, distinct := make(map[fr.Element]int32, len(merged)), make([]scalar, 0, len(merged))
	addends := make([]addend, 0, len(merged))
	for i := range merged {
		if merged[i].IsZero() {
			continue
		}
		at, ok := seen[merged[i]]
		if !ok {
			at = int32(len(distinct))
			seen[merged[i]], distinct = at, append(distinct, newScalar(&merged[i]))
		}
		addends = append(addends, addend{at, int32(i)})
	}
	return newAdder(b.points.degree()).sumAll(b.points, addends, len(distinct)).withNegatives(), distinct
}

// fillBuckets returns 2^(c-1) buckets for each window in [from, to). Bucket k is the sum of the points whose digit is k+1,
// and of the negatives of those whose digit is -(k+1).
func (a *adder) fillBuckets(points *list, scalars []scalar, c, from, to int) *list {
	addends, n := a.addends[:0], int32(len(scalars))
	for w := from; w < to; w++ {
		first := int32(w-from)<<(c-1) - 1
		for i := range scalars {
			if d, negative := scalars[i].digit(c, w); d != 0 {
				addends = append(addends, addend{first + d, int32(i) + negative*n})
			}
		}
	}
	a.addends = addends
	return a.sumAll(points, addends, (to-from)<<(c-1))
}

// sumByBit returns c sums for each window, of which sum b has the buckets whose digit has bit b. It takes two additions per
// bucket: it first sums the buckets by the low and by the high half of their digit, and then these few sums by bit.
func (a *adder) sumByBit(buckets *list, c, windows int) *list {
	h := (c + 1) / 2 // bits of a half
	addends := a.addends[:0]
	for j := range buckets.len() {
		if !buckets.isInfinity(j) {
			w, d := j>>(c-1), j&(1<<(c-1)-1)+1
			for half, v := range [2]int{d & (1<<h - 1), d >> h} {
				if v != 0 {
					addends = append(addends, addend{int32((2*w+half)<<h + v), int32(j)})
				}
			}
		}
	}
	halves := a.sumAll(buckets, addends, 2*windows<<h)

	addends = addends[:0]
	for j := range halves.len() {
		w, half := j>>(h+1), j>>h&1
		for b := range h {
			if j>>b&1 == 1 && !halves.isInfinity(j) {
				addends = append(addends, addend{int32(w*c + half*h + b), int32(j)})
			}
		}
	}
	a.addends = addends
	return a.sumAll(halves, addends, windows*c)
}

// inParallel divides [0, n) into ranges of the given size and calls task for each, with one adder per processor.
func inParallel(degree, n, size int, task func(a *adder, from, to int)) {
	var taken atomic.Int64
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), (n+size-1)/size) {
		wg.Go(func() {
			a := newAdder(degree)
			for {
				from := int(taken.Add(int64(size))) - size
				if from >= n {
					return
				}
				task(a, from, min(from+size, n))
			}
		})
	}
	wg.Wait()
}
