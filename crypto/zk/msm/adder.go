package msm

import (
	"iter"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

// adder computes many sums of points. Each sum occupies a lane of a batch, and each step adds one more term to every lane.
// An adder belongs to one goroutine.
type adder struct {
	batchAdder
	sorted        []term // buffers that are kept from call to call
	addends       []addend
	runs, ordered []run
	buckets       []fp.Element
}

// addend assigns a term to a sum.
type addend struct {
	sum  int32
	term term
}

// run locates the terms of a sum in a sorted list.
type run struct{ sum, start, size int32 }

func newAdder(degree int) *adder { return &adder{batchAdder: newBatchAdder(degree)} }

// idleAdders holds the adders of [Basis.MultiExp] by their degree. Their buffers would otherwise be a fifth of a proof's garbage.
// An adder keeps the digits of its last scalars, so the operations on a trusted setup's secrets borrow none.
var idleAdders [3]sync.Pool

// borrowAdder returns an adder that has collected no terms, and the function that gives it back.
func borrowAdder(degree int) (a *adder, release func()) {
	a, ok := idleAdders[degree].Get().(*adder)
	if !ok {
		a = newAdder(degree)
	}
	a.addends = a.addends[:0]
	return a, func() { idleAdders[degree].Put(a) }
}

// collect assigns a term to a sum for the next call of sumCollected.
func (a *adder) collect(sum int, t term) { a.addends = append(a.addends, addend{int32(sum), t}) }

// sumCollected returns n sums of points of src, with the terms that were collected since its last call.
func (a *adder) sumCollected(src list, n int) list {
	return a.sumCollectedInto(newList(src.degree, n), src)
}

// sumCollectedInto is like sumCollected, but overwrites and returns out.
func (a *adder) sumCollectedInto(out, src list) list {
	runs := resize(&a.runs, out.len())
	clear(runs)
	for _, t := range a.addends {
		runs[t.sum].size++
	}
	end := int32(0)
	for i := range runs {
		end += runs[i].size
		runs[i].sum, runs[i].start = int32(i), end
	}
	sorted := resize(&a.sorted, len(a.addends))
	for _, t := range a.addends {
		runs[t.sum].start--
		sorted[runs[t.sum].start] = t.term
	}
	a.addends = a.addends[:0]
	a.sumRuns(out, src, sorted, runs)
	return out
}

// resize gives a buffer n elements of any value, and returns it.
func resize[E any](buffer *[]E, n int) []E {
	*buffer = slices.Grow((*buffer)[:0], n)[:n]
	return *buffer
}

// sumRuns stores the sum of each run of terms in out. It overwrites runs.
func (a *adder) sumRuns(out, src list, terms []term, runs []run) {
	longest := int32(max(4, len(terms)/maxLanes))
	short := runs[:0]
	var long, pieces []run
	var partials []term
	for _, r := range runs {
		switch {
		case r.size == 0:
			clear(out.at(int(r.sum)))
		case r.size == 1 && terms[r.start]&1 == 0:
			copy(out.at(int(r.sum)), src.at(int(terms[r.start]/2)))
		case r.size <= longest:
			short = append(short, r)
		default: // a run that outlasts the others would pay an inversion for each addition, so it is summed in pieces
			first := int32(len(pieces))
			for ; r.size > 0; r.start, r.size = r.start+longest, r.size-longest {
				partials = append(partials, newTerm(len(pieces), 0))
				pieces = append(pieces, run{int32(len(pieces)), r.start, min(r.size, longest)})
			}
			long = append(long, run{r.sum, first, int32(len(pieces)) - first})
		}
	}
	a.sumShortRuns(out, src, terms, short, longest)
	if len(long) > 0 {
		sums := newList(src.degree, len(pieces))
		a.sumShortRuns(sums, src, terms, pieces, longest)
		a.sumRuns(out, sums, partials, long)
	}
}

// sumShortRuns fills each batch with runs of nearly equal size, the longest first, so that the busy lanes are always the first ones.
func (a *adder) sumShortRuns(out, src list, terms []term, runs []run, longest int32) {
	var step [maxLanes]term
	for lanes := range slices.Chunk(a.longestFirst(runs, longest), maxLanes) {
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
}

// longestFirst orders runs by a counting sort.
func (a *adder) longestFirst(runs []run, longest int32) []run {
	next := make([]int32, longest+2) // becomes the position of the next run of size longest-i
	for _, r := range runs {
		next[longest-r.size+1]++
	}
	for i := range longest {
		next[i+1] += next[i]
	}
	sorted := resize(&a.ordered, len(runs))
	for _, r := range runs {
		sorted[next[longest-r.size]] = r
		next[longest-r.size]++
	}
	return sorted
}

// inParallel divides [0, n) into ranges of the given size and calls task for each, with one new adder per processor.
func inParallel(degree, n, size int, task func(a *adder, from, to int)) {
	shareRanges(n, size, func(ranges iter.Seq2[int, int]) {
		a := newAdder(degree)
		for from, to := range ranges {
			task(a, from, to)
		}
	})
}

// shareRanges divides [0, n) into ranges of the given size, and runs one worker per processor. Each range goes to one worker.
func shareRanges(n, size int, worker func(ranges iter.Seq2[int, int])) {
	var taken atomic.Int64
	ranges := func(yield func(from, to int) bool) {
		for {
			from := int(taken.Add(int64(size))) - size
			if from >= n || !yield(from, min(from+size, n)) {
				return
			}
		}
	}
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), (n+size-1)/size) {
		wg.Go(func() { worker(ranges) })
	}
	wg.Wait()
}
