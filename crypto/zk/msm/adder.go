package msm

import "slices"

// maxLanes is how many sums an adder computes side by side. They share one inversion per step.
const maxLanes = 1024

// adder computes many sums of points. Each sum occupies a lane, and a step adds one more point to every lane.
// An adder belongs to one goroutine.
type adder struct {
	lanes []lane
	at    []int32 // for each lane, the index of the point that the step adds

	sum, next *list // for each lane, the sum so far and that point
	slope     column
	s, t      column
	work      *workspace

	special []int // lanes of the step for which the chord rule may not hold
	results *list // their sums

	addends []addend // a buffer for callers of sumAll
}

// lane is a sum in progress.
type lane struct {
	run       int32 // index of the result
	next, end int32 // terms that remain
}

func newAdder(degree int) *adder {
	return &adder{
		at: make([]int32, maxLanes), sum: newList(degree, maxLanes), next: newList(degree, maxLanes), results: newList(degree, maxLanes),
		slope: newColumn(degree, maxLanes), s: newColumn(degree, maxLanes), t: newColumn(degree, maxLanes), work: newWorkspace(maxLanes),
	}
}

// addend says that a point of a list belongs to a sum.
type addend struct{ sum, point int32 }

// sumAll returns n sums. The addends may come in any order.
func (a *adder) sumAll(src *list, addends []addend, n int) *list {
	sizes, starts, terms := make([]int32, n), make([]int32, n), make([]int32, len(addends))
	for _, t := range addends {
		sizes[t.sum]++
	}
	for i := 1; i < n; i++ {
		starts[i] = starts[i-1] + sizes[i-1]
	}
	for _, t := range addends {
		terms[starts[t.sum]] = t.point
		starts[t.sum]++
	}
	return a.sumRuns(src, terms, sizes)
}

// sumRuns returns one sum for each size: the sum of the points of src that the next so many terms index.
func (a *adder) sumRuns(src *list, terms, sizes []int32) *list {
	// A run that outlasts the others would pay an inversion for each addition, so it is summed in pieces.
	longest := int32(max(4, len(terms)/maxLanes))
	if !slices.ContainsFunc(sizes, func(n int32) bool { return n > longest }) {
		return a.sumShortRuns(src, terms, sizes)
	}
	var pieces, partials []int32
	counts := make([]int32, len(sizes))
	for i, n := range sizes {
		for ; n > 0; n -= longest {
			pieces, partials = append(pieces, min(n, longest)), append(partials, int32(len(partials)))
			counts[i]++
		}
	}
	return a.sumRuns(a.sumShortRuns(src, terms, pieces), partials, counts)
}

func (a *adder) sumShortRuns(src *list, terms, sizes []int32) *list {
	out := newList(src.degree(), len(sizes))
	var run, start int32
	for {
		for ; len(a.lanes) < maxLanes && int(run) < len(sizes); run, start = run+1, start+sizes[run] {
			switch n := sizes[run]; {
			case n == 1:
				out.set(int(run), src, int(terms[start]))
			case n > 1:
				a.sum.set(len(a.lanes), src, int(terms[start]))
				a.lanes = append(a.lanes, lane{run, start + 1, start + n})
			}
		}
		if len(a.lanes) == 0 {
			return out
		}
		at := a.at[:len(a.lanes)]
		for j := range a.lanes {
			at[j] = terms[a.lanes[j].next]
			a.lanes[j].next++
		}
		a.next.x.gather(src.x, at)
		a.next.y.gather(src.y, at)
		a.step(len(at))
		a.retire(out)
	}
}

// retire stores the sums that are complete and frees their lanes.
func (a *adder) retire(out *list) {
	for j := len(a.lanes) - 1; j >= 0; j-- {
		if l, last := a.lanes[j], len(a.lanes)-1; l.next == l.end {
			out.set(int(l.run), a.sum, j)
			a.sum.set(j, a.sum, last)
			a.lanes[j], a.lanes = a.lanes[last], a.lanes[:last]
		}
	}
}

// step adds a.next to a.sum in the first n lanes by the chord rule:
//
//	λ = (y2 - y1)/(x2 - x1),  x3 = λ² - x1 - x2,  y3 = λ·(x1 - x3) - y1
func (a *adder) step(n int) {
	x1, y1, x2, y2 := a.sum.x.slice(0, n), a.sum.y.slice(0, n), a.next.x.slice(0, n), a.next.y.slice(0, n)
	slope, s, t := a.slope.slice(0, n), a.s.slice(0, n), a.t.slice(0, n)
	s.sub(x2, x1)

	// The rule does not hold for equal or opposite points, nor for the point at infinity.
	a.special = a.special[:0]
	for j := range n {
		if mayBeZero(&s[0][j]) || mayBeZero(&y1[0][j]) || mayBeZero(&y2[0][j]) {
			a.special = append(a.special, j)
			a.results.addOne(j, a.sum, a.next)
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
		a.sum.set(j, a.results, j)
	}
}
