package zk

import "github.com/consensys/gnark/frontend"

// epochRows holds the beats of an epoch, one in each row. A row costs seven constraints:
//
//	1  RR_i is an interval, or padding
//	2  Paired_i is a bit: beat i directly follows its predecessor
//	3  Diff_i = ±(RR_i - RR_(i-1))
//	4  if paired, Diff_i is in 0..2800
//	5  if paired, High_i is in -175..11    RR_(i-1) - 16·Diff_i = 256·High_i + a byte,
//	6  if paired, that byte is a byte      so the pair is irregular if High_i < 0
//	7  the row is an entry of the table in which Last is looked up
//
// Rule 4 admits no pair of a beat with padding, and rule 5 no pair of two paddings. Padding between
// beats thus acts as a gap. All sums follow from the multiplicities of the tables.
type epochRows struct {
	Before number // RR_(-1): the last interval before the epoch, ms; 0 if there is none
	Last   number // the last interval, of this epoch or else before it

	Rest   []frontend.Variable // Σ (padding - RR_j) over j ≥ i, which is 0 behind the last beat
	Paired []frontend.Variable
	Diff   []frontend.Variable
	High   []frontend.Variable

	IntervalCounts [1 + MaxRR - MinRR + 1]frontend.Variable // of padding, 200, 201, … 3000
	DiffCounts     [maxDiff + 1]frontend.Variable
	HighCounts     [mostHigh - leastHigh + 1]frontend.Variable
	LastCounts     []frontend.Variable
}

const (
	intervalBits = 16
	padding      = 1 << intervalBits // in place of an interval; no value of Last or Before

	leastHigh = (MinRR - irregularFactor*maxDiff) >> 8
	mostHigh  = MaxRR >> 8
)

func newEpochRows(beats int) epochRows {
	return epochRows{
		Before: newNumber(intervalBits), Last: newNumber(intervalBits),
		Rest: blank(beats), Paired: blank(beats), Diff: blank(beats), High: blank(beats), LastCounts: blank(beats + 1),
	}
}

// interval returns RR_i, for i ≥ -1.
func (r *epochRows) interval(a arithmetic, i int) frontend.Variable {
	if i < 0 {
		return r.Before.value(a)
	}
	return a.Add(a.Sub(padding, r.rest(i)), r.rest(i+1))
}

func (r *epochRows) rest(i int) frontend.Variable {
	if i == len(r.Rest) {
		return 0
	}
	return r.Rest[i]
}

// constrain enforces rules 2 and 3.
func (r *epochRows) constrain(c constrainer) {
	for i, diff := range r.Diff {
		c.bit("bit of a pair", r.Paired[i])
		d := c.Sub(r.interval(c, i), r.interval(c, i-1))
		c.product("difference of a pair", c.Sub(diff, d), c.Add(diff, d), 0)
	}
}

// checks returns the lookups of rules 1, 4, 5 and 7.
//
// Entry i of the last table is 2^17·Rest_i + RR_(i-1). Last is below 2^16, so it equals that entry
// only if no beat follows RR_(i-1), and RR_(i-1) is no padding.
func (r *epochRows) checks(a arithmetic) []rangeCheck {
	intervals, ends := blank(len(r.Rest)), blank(len(r.Rest)+1)
	previous := r.interval(a, -1)
	for i := range intervals {
		intervals[i] = r.interval(a, i)
		ends[i] = a.Add(a.Mul(2*padding, r.Rest[i]), previous)
		previous = intervals[i]
	}
	ends[len(r.Rest)] = previous
	return []rangeCheck{
		{"intervals", concat(vars(padding), consecutive(MinRR, MaxRR)), r.IntervalCounts[:], intervals, nil},
		{"differences", upTo(maxDiff + 1), r.DiffCounts[:], r.Diff, r.Paired},
		{"high parts", consecutive(leastHigh, mostHigh), r.HighCounts[:], r.High, r.Paired},
		{"last interval", ends, r.LastCounts, vars(r.Last.value(a)), nil},
	}
}

// lowParts returns the values of rule 6, which must be bytes in the paired rows.
func (r *epochRows) lowParts(a arithmetic) []frontend.Variable {
	low := blank(len(r.Rest))
	for i := range low {
		low[i] = a.Sub(r.interval(a, i-1), a.Mul(irregularFactor, r.Diff[i]), a.Mul(256, r.High[i]))
	}
	return low
}

// rowSums are the sums of an epoch's accepted beats, named as in [State].
type rowSums struct {
	n, s1, s2, h1, h2 frontend.Variable
	m, d2, nn50, nirr frontend.Variable
	bins              [NumBins]frontend.Variable
}

// sums derives the sums from the multiplicities.
func (r *epochRows) sums(a arithmetic) rowSums {
	counts := r.IntervalCounts[1:]
	s := rowSums{
		n:    a.Sub(len(r.Rest), r.IntervalCounts[0]),
		s1:   weightedSum(a, counts, MinRR, func(rr uint64) uint64 { return rr }),
		s2:   weightedSum(a, counts, MinRR, func(rr uint64) uint64 { return rr * rr }),
		h1:   weightedSum(a, counts, MinRR, rateOf),
		h2:   weightedSum(a, counts, MinRR, func(rr uint64) uint64 { return rateOf(rr) * rateOf(rr) }),
		m:    sumOf(a, r.Paired),
		d2:   weightedSum(a, r.DiffCounts[:], 0, func(d uint64) uint64 { return d * d }),
		nn50: sumOf(a, r.DiffCounts[pairLimit+1:]),
		nirr: sumOf(a, r.HighCounts[:-leastHigh]),
	}
	var inBin [NumBins][]frontend.Variable
	for i, count := range counts {
		bin := binOf(uint64(MinRR + i))
		inBin[bin] = append(inBin[bin], count)
	}
	for bin := range s.bins {
		s.bins[bin] = sumOf(a, inBin[bin])
	}
	return s
}

// weightedSum returns Σ weight(first + i)·counts_i.
func weightedSum(a arithmetic, counts []frontend.Variable, first uint64, weight func(uint64) uint64) frontend.Variable {
	terms := blank(len(counts))
	for i, count := range counts {
		terms[i] = a.Mul(count, weight(first+uint64(i)))
	}
	return sumOf(a, terms)
}

// assign sets every input but the multiplicities.
func (r *epochRows) assign(before uint16, beats []Beat) {
	previous, last := int(before), before
	intervals := make([]int, len(r.Rest))
	for i := range intervals {
		intervals[i], r.Paired[i], r.High[i] = padding, 0, 0
		if i < len(beats) {
			intervals[i], last = int(beats[i].RR), beats[i].RR
		}
		diff := max(intervals[i], previous) - min(intervals[i], previous)
		r.Diff[i] = diff
		if i < len(beats) && beats[i].Gap == 0 && previous != 0 {
			r.Paired[i], r.High[i] = 1, (previous-irregularFactor*diff)>>8
		}
		previous = intervals[i]
	}
	rest := 0
	for i := len(intervals) - 1; i >= 0; i-- {
		rest += padding - intervals[i]
		r.Rest[i] = rest
	}
	r.Before.set(before)
	r.Last.set(last)
}
