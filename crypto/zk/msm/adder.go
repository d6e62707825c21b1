package msm

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// adder computes many sums of points. Each sum occupies a lane of a batch, and each step adds one more term to every lane.
// An adder belongs to one goroutine.
type adder struct {
	batchAdder
	lanes []lane

	step    []term // buffers
	sorted  []term
	addends []addend
}

// lane is a sum in progress.
type lane struct {
	sum       int32 // index of the result
	next, end int32 // terms that remain
}

// addend assigns a term to a sum.
type addend struct {
	sum  int32
	term term
}

func newAdder(degree int) *adder { return &adder{batchAdder: newBatchAdder(degree)} }

// collect assigns a term to a sum for the next call of sumCollected.
func (a *adder) collect(sum int, t term) { a.addends = append(a.addends, addend{int32(sum), t}) }

// sumCollected returns n sums of points of src, with the terms that were collected since its last call.
func (a *adder) sumCollected(src list, n int) list {
	sizes, starts := make([]int32, n), make([]int32, n)
	for _, t := range a.addends {
		sizes[t.sum]++
	}
	for i := 1; i < n; i++ {
		starts[i] = starts[i-1] + sizes[i-1]
	}
	a.sorted = slices.Grow(a.sorted[:0], len(a.addends))[:len(a.addends)]
	for _, t := range a.addends {
		a.sorted[starts[t.sum]] = t.term
		starts[t.sum]++
	}
	a.addends = a.addends[:0]
	return a.sumRuns(src, a.sorted, sizes)
}

// sumRuns returns one sum for each size, of the next so many terms.
func (a *adder) sumRuns(src list, terms []term, sizes []int32) list {
	// A run that outlasts the others would pay an inversion for each addition, so it is summed in pieces.
	longest := int32(max(4, len(terms)/maxLanes))
	if !slices.ContainsFunc(sizes, func(n int32) bool { return n > longest }) {
		return a.sumShortRuns(src, terms, sizes)
	}
	var pieces []int32
	var partials []term
	counts := make([]int32, len(sizes))
	for i, n := range sizes {
		for ; n > 0; n -= longest {
			pieces, partials = append(pieces, min(n, longest)), append(partials, newTerm(len(partials), 0))
			counts[i]++
		}
	}
	return a.sumRuns(a.sumShortRuns(src, terms, pieces), partials, counts)
}

// sumShortRuns gives each run a free lane. It adds only when most lanes are busy or no run is left, because a step costs one
// inversion however few lanes it has.
func (a *adder) sumShortRuns(src list, terms []term, sizes []int32) list {
	out := newList(src.degree, len(sizes))
	for run, start := 0, int32(0); run < len(sizes) || len(a.lanes) > 0; {
		busy := len(a.lanes)
		for ; len(a.lanes) < maxLanes && run < len(sizes); run, start = run+1, start+sizes[run] {
			if sizes[run] > 0 {
				a.lanes = append(a.lanes, lane{int32(run), start, start + sizes[run]})
			}
		}
		a.sum.gather(busy, src, a.advance(terms, busy))
		a.retire(out, busy) // sums of one term
		if len(a.lanes) > 0 && (len(a.lanes) > maxLanes*7/8 || run == len(sizes)) {
			a.next.gather(0, src, a.advance(terms, 0))
			a.add(len(a.lanes))
			a.retire(out, 0)
		}
	}
	return out
}

// advance returns the next term of each lane from first on.
func (a *adder) advance(terms []term, first int) []term {
	a.step = a.step[:0]
	for j := first; j < len(a.lanes); j++ {
		a.step = append(a.step, terms[a.lanes[j].next])
		a.lanes[j].next++
	}
	return a.step
}

// retire stores the sums that are complete, from lane first on, and moves the last lanes to their places.
func (a *adder) retire(out list, first int) {
	moved := a.results.at(0) // unused between additions
	for j := len(a.lanes) - 1; j >= first; j-- {
		if l, last := a.lanes[j], len(a.lanes)-1; l.next == l.end {
			a.sum.store(out.at(int(l.sum)), j)
			if j != last {
				a.sum.store(moved, last)
				a.sum.load(j, moved)
			}
			a.lanes[j], a.lanes = a.lanes[last], a.lanes[:last]
		}
	}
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
