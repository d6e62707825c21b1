package msm

import "github.com/consensys/gnark-crypto/ecc/bn254/fp"

// maxLanes is how many points a batch holds. Their additions share one inversion.
const maxLanes = 512

// term is a point of a list or its negative: twice the index, plus 1 for the negative.
type term int32

func newTerm(index int, negative int32) term { return term(2*int32(index) + negative) }

// batch holds one point in each lane, arranged by coordinate for vector arithmetic.
type batch struct {
	x, y    column
	touched uint64 // keeps the compiler from dropping the first loop of gather
}

func newBatch(degree int) batch {
	return batch{x: newColumn(degree, maxLanes), y: newColumn(degree, maxLanes)}
}

// gather loads the terms into the first lanes. Its loops have no branch that depends on a term.
func (b *batch) gather(src list, terms []term) {
	// Go has no prefetch instruction. This short loop lets the processor wait for many cache misses at once.
	var touched uint64
	for _, t := range terms {
		touched += src.elements[int(t&^1)*src.degree][0]
	}
	b.touched = touched
	var negative [maxLanes + 1]int32
	for i := range src.degree {
		x, y, n := b.x[i][:len(terms)], b.y[i][:len(terms)], 0
		for j, t := range terms {
			at := int(t&^1)*src.degree + i
			x[j], y[j] = src.elements[at], src.elements[at+src.degree]
			negative[n] = int32(j)
			n += int(t & 1)
		}
		for _, j := range negative[:n] {
			y[j].Neg(&y[j])
		}
	}
}

// store copies lane j to the elements of a point.
func (b *batch) store(p []fp.Element, j int) {
	if len(p) == 2 {
		p[0], p[1] = b.x[0][j], b.y[0][j]
		return
	}
	p[0], p[1], p[2], p[3] = b.x[0][j], b.x[1][j], b.y[0][j], b.y[1][j]
}

// load copies the elements of a point to lane j.
func (b *batch) load(j int, p []fp.Element) {
	if len(p) == 2 {
		b.x[0][j], b.y[0][j] = p[0], p[1]
		return
	}
	b.x[0][j], b.x[1][j], b.y[0][j], b.y[1][j] = p[0], p[1], p[2], p[3]
}

// batchAdder adds one batch to another.
type batchAdder struct {
	sum, next batch

	slope, s, t column
	work        *workspace
	special     []int // lanes for which the chord rule may not hold
	results     list  // their sums
}

func newBatchAdder(degree int) batchAdder {
	return batchAdder{
		sum: newBatch(degree), next: newBatch(degree), results: newList(degree, maxLanes), work: newWorkspace(maxLanes),
		slope: newColumn(degree, maxLanes), s: newColumn(degree, maxLanes), t: newColumn(degree, maxLanes),
	}
}

// add adds a.next, which it overwrites, to a.sum in the first n lanes by the chord rule. The other lanes are lost.
//
//	λ = (y2 - y1)/(x2 - x1),  x3 = λ² - x1 - x2,  y3 = λ·(x1 - x3) - y1
func (a *batchAdder) add(n int) {
	x1, y1, x2, y2 := a.sum.x.head(n), a.sum.y.head(n), a.next.x.head(n), a.next.y.head(n)
	slope, s, t := a.slope.head(n), a.s.head(n), a.t.head(n)
	s.sub(x2, x1)

	// The rule does not hold for equal or opposite points, nor for the point at infinity. Then one of these three values
	// is zero; comparing only their first words sends a few more lanes the slow way, which is right for all.
	a.special = a.special[:0]
	for j := range n {
		if s[0][j][0] == 0 || y1[0][j][0] == 0 || y2[0][j][0] == 0 {
			a.addSpecial(j)
			s[0][j].SetOne() // a zero would spoil the shared inversion
		}
	}

	t.inverse(s, a.work)
	s.sub(y2, y1)
	slope.mul(s, t, a.work)
	t.square(slope, a.work)
	t.sub(t, x1)
	t.sub(t, x2)
	s.sub(x1, t)
	a.sum.x, a.t = a.t, a.sum.x // t holds x3
	x2.mul(slope, s, a.work)
	y1.sub(x2, y1)

	for _, j := range a.special {
		a.sum.load(j, a.results.at(j))
	}
}

func (a *batchAdder) addSpecial(j int) {
	var buffer [4]fp.Element
	sum := a.results.at(j)
	next := buffer[:len(sum)]
	a.sum.store(sum, j)
	a.next.store(next, j)
	addOne(sum, sum, next)
	a.special = append(a.special, j)
}

// double doubles a.sum in the first n lanes by the tangent rule. It overwrites a.next.
//
//	λ = 3·x²/(2·y),  x3 = λ² - 2·x,  y3 = λ·(x - x3) - y
func (a *batchAdder) double(n int) {
	x, y, u := a.sum.x.head(n), a.sum.y.head(n), a.next.x.head(n)
	slope, s, t := a.slope.head(n), a.s.head(n), a.t.head(n)
	s.add(y, y)
	for j := range n {
		if s[0][j].IsZero() && (s[1] == nil || s[1][j].IsZero()) {
			s[0][j].SetOne() // the point at infinity: its slope is then 0, and it stays (0, 0)
		}
	}
	t.inverse(s, a.work)
	u.square(x, a.work)
	s.add(u, u)
	s.add(s, u)
	slope.mul(s, t, a.work)
	t.square(slope, a.work)
	t.sub(t, x)
	t.sub(t, x)
	s.sub(x, t)
	a.sum.x, a.t = a.t, a.sum.x // t holds x3
	u.mul(slope, s, a.work)
	y.sub(u, y)
}
