package stat

import (
	"cmp"
	"math/big"
	"slices"
)

const (
	ruleMin      = "lower edge of the lowest bin with a beat"
	ruleMax      = "upper edge of the highest bin with a beat"
	ruleAtMost   = "upper edge of the lowest bin with a beat: a rejected one may be shorter"
	ruleAtLeast  = "lower edge of the highest bin with a beat: a rejected one may be longer"
	ruleFast     = "rate of the shortest accepted intervals that fill five minutes together"
	ruleSlow     = "rate of the longest accepted intervals that fill five minutes together"
	ruleQuantile = "linear inside the bin in which the cumulative count reaches the quantile"
)

// cell is a bin [from, to) in the unit of the signal, with its count.
type cell struct {
	from, to *big.Rat
	count    uint64
}

// cells returns the histogram in rising order: RR bins in ms, or for HR the
// same bins as rates 60000/RR in 1/min, which reverses their order. The rates
// are not rounded: bins are of RR, and 60000/RR is monotone.
func cells(s *Sums, signal Signal) []cell {
	out := make([]cell, NumBins)
	for k, n := range s.Bins {
		from, to := int64(BinEdge(k)), int64(BinEdge(k+1))
		if signal == HR {
			out[NumBins-1-k] = cell{big.NewRat(60_000, to), big.NewRat(60_000, from), n}
		} else {
			out[k] = cell{big.NewRat(from, 1), big.NewRat(to, 1), n}
		}
	}
	return out
}

// merge groups the 64 cells into n bins of neighbouring cells: bin i takes the
// cells [64i/n, 64(i+1)/n). Counts stay exact.
func merge(c []cell, n int) []cell {
	out := make([]cell, 0, n)
	for i := range n {
		lo, hi := i*len(c)/n, (i+1)*len(c)/n
		m := cell{from: c[lo].from, to: c[hi-1].to}
		for _, x := range c[lo:hi] {
			m.count += x.count
		}
		out = append(out, m)
	}
	return out
}

// located is a value read from the histogram and the cell that holds it.
type located struct {
	value *big.Rat
	cell  cell
	rule  string
}

// extreme answers Min and Max of the window's intervals, or of its heart rate.
func (c computation) extreme(s Statistic) *located {
	if c.spec.Signal == HR {
		return c.sustained(s)
	}
	return extreme(cells(c.s, RR), s, c.s.REJ > 0)
}

// extreme returns the outer edge of the lowest (Min) or highest (Max) non-empty bin, or nil for no
// beats. The true extreme lies less than one bin further in. If beats were rejected, their
// intervals may lie beyond, and only the inner edge is certain.
func extreme(c []cell, s Statistic, rejected bool) *located {
	first := slices.IndexFunc(c, func(x cell) bool { return x.count > 0 })
	if first < 0 {
		return nil
	}
	last := len(c) - 1
	for c[last].count == 0 {
		last--
	}
	switch {
	case s == Max && rejected:
		return &located{c[last].from, c[last], ruleAtLeast}
	case s == Max:
		return &located{c[last].to, c[last], ruleMax}
	case rejected:
		return &located{c[first].to, c[first], ruleAtMost}
	}
	return &located{c[first].from, c[first], ruleMin}
}

// sustained returns the heart rate of the fastest (Max) or slowest (Min) beats that together fill
// an epoch, or nil for no beats. A single interval would mislead: one premature beat could give
// 300/min. Bins with fewer than k beats are ignored, because they are hidden from readers too.
func (c computation) sustained(s Statistic) *located {
	const long = EpochSeconds * 1000
	var n, from, to uint64 // beats, and their time by the lower and by the upper edges
	for i := range NumBins {
		k := i
		if s == Min {
			k = NumBins - 1 - i
		}
		if c.s.Bins[k] < c.k || from+to >= 2*long {
			continue
		}
		lo, hi := uint64(BinEdge(k)), uint64(BinEdge(k+1))
		take := min(c.s.Bins[k], (2*long-from-to+lo+hi-1)/(lo+hi))
		n, from, to = n+take, from+take*lo, to+take*hi
	}
	if n == 0 {
		return nil
	}
	rule := ruleFast
	if s == Min {
		rule = ruleSlow
	}
	return &located{times(fraction(2*n, from+to), 60_000, 1), cell{times(fraction(n, to), 60_000, 1), times(fraction(n, from), 60_000, 1), n}, rule}
}

// quantile returns the value below which ppm parts per million of the beats
// lie, nil for no beats. With rank = q·N, it takes the first cell whose
// cumulative count reaches rank and moves linearly through it, as if the
// cell's beats were spread evenly: the error is below one bin width.
func quantile(c []cell, ppm uint32) *located {
	var total, before uint64
	for _, x := range c {
		total += x.count
	}
	rank := new(big.Rat).SetFrac(new(big.Int).Mul(integer(total), big.NewInt(int64(ppm))), big.NewInt(1_000_000))
	for _, x := range c {
		after := whole(before + x.count)
		if x.count > 0 && after.Cmp(rank) >= 0 {
			share := new(big.Rat).Sub(rank, whole(before))
			share.Quo(share, whole(x.count))
			width := new(big.Rat).Sub(x.to, x.from)
			return &located{new(big.Rat).Add(x.from, width.Mul(width, share)), x, ruleQuantile}
		}
		before += x.count
	}
	return nil
}

func (c computation) histogram() HistogramValue {
	n := cmp.Or(c.spec.Bins, NumBins)
	bins := merge(cells(c.s, c.spec.Signal), n)
	counts := make([]uint64, n)
	for i, b := range bins {
		counts[i] = b.count
	}
	v := HistogramValue{Unit: c.unit()}
	for i, shown := range c.hideSmall(counts) {
		v.Bins = append(v.Bins, HistogramBin{decimal(bins[i].from), decimal(bins[i].to), shown})
	}
	return v
}

// hideSmall suppresses the counts in [1, k), because so few beats come from fewer than k patients.
// If they sum to less than k, the difference from the total would still disclose them, so the
// smallest remaining counts are suppressed too (complementary suppression).
func (c computation) hideSmall(counts []uint64) []Cell {
	out := make([]Cell, len(counts))
	var hidden uint64
	for i, n := range counts {
		out[i].Count = n
		if n > 0 && n < c.k {
			out[i], hidden = Cell{Below: c.k}, hidden+n
		}
	}
	for hidden > 0 && hidden < c.k {
		least := -1
		for i, cell := range out {
			if cell.Count > 0 && (least < 0 || cell.Count < out[least].Count) {
				least = i
			}
		}
		if least < 0 {
			break
		}
		hidden += out[least].Count
		// Its count may be k or more: the bound that is printed must stay true.
		out[least] = Cell{Below: out[least].Count + 1}
	}
	return out
}
