package zk

// A beat's contribution to the sums depends only on its interval. The circuit
// and the native arithmetic both take the contributions from this file, and a
// test compares them with their definition in package stat.

// rateOf returns the instantaneous heart rate in 0.1/min, rounded half up, of
// an interval of rr ms in [MinRR, MaxRR].
func rateOf(rr uint64) uint64 { return (1_200_000 + rr) / (2 * rr) }

// binRuns are runs of histogram bins of one width, in ms.
var binRuns = [...]struct{ first, from, width uint64 }{
	{0, 200, 40}, {5, 400, 20}, {45, 1200, 30}, {55, 1500, 100}, {60, 2000, 250}, {NumBins, MaxRR, 1},
}

// binOf returns the histogram bin of an interval of rr ms in [MinRR, MaxRR].
// Bins are half open, but the last one includes MaxRR.
func binOf(rr uint64) uint64 {
	if rr >= MaxRR {
		return NumBins - 1
	}
	i := 0
	for binRuns[i+1].from <= rr {
		i++
	}
	return binRuns[i].first + (rr-binRuns[i].from)/binRuns[i].width
}

// binEdge returns the lower edge of a bin; that of NumBins is MaxRR.
func binEdge(bin int) uint64 {
	i, k := 0, uint64(bin)
	for i+1 < len(binRuns) && binRuns[i+1].first <= k {
		i++
	}
	return binRuns[i].from + (k-binRuns[i].first)*binRuns[i].width
}

// countPair adds a pair of successive intervals.
func (s *State) countPair(rr, prev uint64) {
	d := max(rr, prev) - min(rr, prev)
	s.M++
	s.D2 += d * d
	if d > pairLimit {
		s.NN50++
	}
	if irregularFactor*d > prev {
		s.NIRR++
	}
}

const (
	pairLimit       = 50 // NN50 counts pairs that differ by more, ms
	irregularFactor = 16 // NIRR counts pairs that differ by more than 1/16 of the earlier interval
	maxDiff         = MaxRR - MinRR
)

// countBeat adds one accepted beat.
func (s *State) countBeat(rr uint64) {
	h := rateOf(rr)
	s.N++
	s.S1 += rr
	s.S2 += rr * rr
	s.H1 += h
	s.H2 += h * h
	s.Bins[binOf(rr)]++
}
