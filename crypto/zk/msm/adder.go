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
	sorted  []term // buffers that are kept from call to call
	addends []addend
}

// addend assigns a term to a sum.
type addend struct {
	sum  int32
	term term
}

// run locates the terms of a sum in a sorted list.
type run struct{ sum, start, size int32 }

func newAdder(degree int) *adder { return &adder{batchAdder: newBatchAdder(degree)} }

// collect assigns a term to a sum for the next call of sumCollected.
func (a *adder) collect(sum int, t term) { a.addends = append(a.addends, addend{int32(sum), t}) }

// sumCollected returns n sums of points of src, with the terms that were collected since its last call.
func (a *adder) sumCollected(src list, n int) list {
	runs := make([]run, n)
	for _, t := range a.addends {
		runs[t.sum].size++
	}
	end := int32(0)
	for i := range runs {
		end += runs[i].size
		runs[i].sum, runs[i].start = int32(i), end
	}
	a.sorted = slices.Grow(a.sorted[:0], len(a.addends))[:len(a.addends)]
	for _, t := range a.addends {
		runs[t.sum].start--
		a.sorted[runs[t.sum].start] = t.term
	}
	a.addends = a.addends[:0]
	return a.sumRuns(src, a.sorted, runs)
}

// sumRuns returns the sum of each run of terms. It overwrites runs.
func (a *adder) sumRuns(src list, terms []term, runs []run) list {
	// A run that outlasts the others would pay an inversion for each addition, so it is summed in pieces.
	longest := int32(max(4, len(terms)/maxLanes))
	if !slices.ContainsFunc(runs, func(r run) bool { return r.size > longest }) {
		return a.sumShortRuns(src, terms, runs, longest)
	}
	var pieces []run
	var partials []term
	for i, r := range runs {
		first := int32(len(pieces))
		for ; r.size > 0; r.start, r.size = r.start+longest, r.size-longest {
			partials = append(partials, newTerm(len(pieces), 0))
			pieces = append(pieces, run{int32(len(pieces)), r.start, min(r.size, longest)})
		}
		runs[i].start, runs[i].size = first, int32(len(pieces))-first
	}
	return a.sumRuns(a.sumShortRuns(src, terms, pieces, longest), partials, runs)
}

// sumShortRuns fills each batch with runs of nearly equal size, the longest first, so that the busy lanes are always the first ones.
func (a *adder) sumShortRuns(src list, terms []term, runs []run, longest int32) list {
	out := newList(src.degree, len(runs))
	var step [maxLanes]term
	for lanes := range slices.Chunk(longestFirst(runs, longest), maxLanes) {
		for k := int32(0); len(lanes) > 0; k++ {
			for j, r := range lanes {
				step[j] = terms[r.start+k]
			}
			if k == 0 {
				a.sum.gather(src, step[:len(lanes)])
			} else {
				a.next.gather(src, step[:len(lanes)])
				a.add(len(lanes))
			}
			for j := len(lanes) - 1; j >= 0 && lanes[j].size == k+1; j-- {
				a.sum.store(out.at(int(lanes[j].sum)), j)
				lanes = lanes[:j]
			}
		}
	}
	return out
}

// longestFirst returns the runs that are not empty, by a counting sort.
func longestFirst(runs []run, longest int32) []run {
	next := make([]int32, longest+2) // becomes the position of the next run of size longest-i
	for _, r := range runs {
		next[longest-r.size+1]++
	}
	for i := range longest {
		next[i+1] += next[i]
	}
	sorted := make([]run, next[longest])
	for _, r := range runs {
		if r.size > 0 {
			sorted[next[longest-r.size]] = r
			next[longest-r.size]++
		}
	}
	return sorted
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
