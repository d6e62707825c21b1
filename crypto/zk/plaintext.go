package zk

import (
	"fmt"
	"math/bits"
)

// Layout of the plaintext, in limbs of 12 bits, the lowest first:
//
//	0          counts gateways
//	1..76      value j has four limbs from 1+4j
//	77..100    the patients' figures; see figures.go
//	108..127   the sums of all intervals, with four limbs each
//	128..255   bin k has two limbs from 128+2k
//
// A profile has its cells in place of the last three. Cell c has seven limbs from 77+7c: beats 2,
// milliseconds 3, analysable and irregular epochs.
const (
	valueLimbs   = 4
	binLimbs     = 2
	limbBits     = 12
	firstValueAt = 1
	figuresAt    = 77
	figuresEnd   = 101
	momentsAt    = 108
	binsAt       = 128
	cellsAt      = 77
	cellLimbs    = 7
	numCells     = 24
)

// The values of the plaintext, named as in [State].
const (
	valuePatients = iota // with an accepted beat
	valueN
	valueS1
	valueS2
	valueM
	valueD2
	valueNN50
	valueNIRR
	valueH1
	valueH2
	valueOBS
	valueREJ
	valueWithinRR // see [within]
	valueWithinRate
	valueAnalysable
	valueIrregular
	valuePauses
	valueFast // see [fastWeight]
	valueSlow
	numValues

	firstValues = valueAnalysable // the number of those that System1 knows
)

// The bits of a selection. Each of the first values is selected by the bit of its number.
const (
	selFirstPartBit  = 14
	selHistogramBit  = 15
	selRhythmBit     = 16 // the values from valueAnalysable on
	selCellRhythmBit = 17 // the last two limbs of the open cells
	selFiguresBit    = 18
	selAllBit        = 19
	selCells         = 20 // bit 20 + c: cell c is open
	selBits          = selCells + numCells

	selFirstPart  = 1 << selFirstPartBit
	selHistogram  = 1 << selHistogramBit
	selRhythm     = 1 << selRhythmBit
	selCellRhythm = 1 << selCellRhythmBit
	selFigures    = 1 << selFiguresBit
	selAll        = 1 << selAllBit
)

// selBitOf returns the bit of Sel that selects value j.
func selBitOf(j int) int {
	if j >= firstValues {
		return selRhythmBit
	}
	return j
}

// selects reports whether sel includes value j.
func selects(sel uint64, j int) bool { return sel>>selBitOf(j)&1 != 0 }

// CellSums holds the sums of one cell of a profile over all patients of a part.
type CellSums struct{ N, S1, Analysable, Irregular uint64 }

// add adds one patient's window.
func (c *CellSums) add(start, end *State) {
	c.N += end.N - start.N
	c.S1 += end.S1 - start.S1
	c.Analysable += end.Analysable - start.Analysable
	c.Irregular += end.Irregular - start.Irregular
}

// fill lays out the cell in seven limbs and reports whether it fits.
func (c *CellSums) fill(to []uint16) bool {
	return putLimbs(to[:2], c.N) && putLimbs(to[2:5], c.S1) && putLimbs(to[5:6], c.Analysable) && putLimbs(to[6:7], c.Irregular)
}

// fastWeight and slowWeight return the midpoint in ms of a bin below 600 ms and
// from 1,200 ms on, respectively, and 0 for other bins. They weight the bins to
// estimate time in tachycardia and bradycardia.
func fastWeight(bin int) uint64 { return middleIf(bin, MinRR, fastBelow) }
func slowWeight(bin int) uint64 { return middleIf(bin, slowFrom, MaxRR) }

const fastBelow, slowFrom = 600, 1200

func middleIf(bin int, from, to uint64) uint64 {
	lo, hi := binEdge(bin), binEdge(bin+1)
	if lo < from || hi > to {
		return 0
	}
	return (lo + hi) / 2
}

// division is x² = n1·quo + rem with rem < n1, for n1 = n or 1 if n = 0.
type division struct{ quo, rem uint64 }

// windowSums are the sums of one patient over a window.
type windowSums struct {
	values  [numValues]uint64 // in plaintext order
	bins    [NumBins]uint64
	all     [numMoments]uint64
	figures [numFigureSums]uint64 // only if they are selected
	rr, h   division              // of S1² and H1²
}

// difference returns the sums between two states. It returns [ErrWitness] if
// the states are in the wrong order or no sequence of beats has such sums.
func difference(start, end *State) (w windowSums, err error) {
	v := &w.values
	for _, d := range []struct {
		to         *uint64
		start, end uint64
	}{
		{&v[valueN], start.N, end.N}, {&v[valueS1], start.S1, end.S1}, {&v[valueS2], start.S2, end.S2},
		{&v[valueM], start.M, end.M}, {&v[valueD2], start.D2, end.D2},
		{&v[valueNN50], start.NN50, end.NN50}, {&v[valueNIRR], start.NIRR, end.NIRR},
		{&v[valueH1], start.H1, end.H1}, {&v[valueH2], start.H2, end.H2},
		{&v[valueOBS], start.OBS, end.OBS}, {&v[valueREJ], start.REJ, end.REJ}, {&v[valuePauses], start.Pauses, end.Pauses},
		{&v[valueAnalysable], start.Analysable, end.Analysable}, {&v[valueIrregular], start.Irregular, end.Irregular},
		{&w.all[0], start.All.N, end.All.N}, {&w.all[1], start.All.S1, end.All.S1}, {&w.all[2], start.All.S2, end.All.S2},
		{&w.all[3], start.All.M, end.All.M}, {&w.all[4], start.All.D2, end.All.D2},
	} {
		if d.end < d.start {
			return w, fmt.Errorf("sums decrease from start to end: %w", ErrWitness)
		}
		*d.to = d.end - d.start
	}
	for k := range w.bins {
		if end.Bins[k] < start.Bins[k] {
			return w, fmt.Errorf("bins decrease from start to end: %w", ErrWitness)
		}
		w.bins[k] = end.Bins[k] - start.Bins[k]
		v[valueFast] += fastWeight(k) * w.bins[k]
		v[valueSlow] += slowWeight(k) * w.bins[k]
	}
	if v[valueN] > 0 {
		v[valuePatients] = 1
	}
	if w.rr, v[valueWithinRR], err = within(v[valueN], v[valueS1], v[valueS2]); err != nil {
		return w, err
	}
	w.h, v[valueWithinRate], err = within(v[valueN], v[valueH1], v[valueH2])
	return w, err
}

// within returns the division of (Σx)² by n, and W = Σx² - ⌊(Σx)²/n⌋, 0 for
// n = 0.
func within(n, sum, squares uint64) (d division, w uint64, err error) {
	hi, lo := bits.Mul64(sum, sum)
	n = max(n, 1)
	if hi >= n {
		return d, 0, fmt.Errorf("sum too large for its count: %w", ErrWitness)
	}
	d.quo, d.rem = bits.Div64(hi, lo, n)
	if d.quo > squares {
		return d, 0, fmt.Errorf("squares smaller than their mean allows: %w", ErrWitness)
	}
	return d, squares - d.quo, nil
}

// Plaintext lays out the selected sums of the differences end[i] - start[i], one
// per patient, as Opened limbs below 2^12. It refuses with ErrTooLarge a
// selected value of 2^48 or more or a bin of 2^24 or more.
//
// For a profile it also lays out cells. It checks neither the patients'
// identity nor sel against a query.
func Plaintext(sel uint64, start, end []State, cells ...CellSums) ([]uint16, error) {
	if len(start) != len(end) || len(start) < 1 || len(start) > MaxPatients {
		return nil, fmt.Errorf("lay out %d and %d states: want one each of 1 to %d patients: %w", len(start), len(end), MaxPatients, ErrStatement)
	}
	var sums windowSums
	for i := range start {
		w, err := difference(&start[i], &end[i])
		if err == nil && sel&selFigures != 0 {
			w.figures, err = w.figureSums()
		}
		if err != nil {
			return nil, fmt.Errorf("patient %d of part: %w", i, err)
		}
		if !sums.add(&w) {
			return nil, fmt.Errorf("add patient %d of part: %w", i, ErrTooLarge)
		}
	}
	m, err := sums.limbs(sel)
	if err != nil || sel>>selCells == 0 {
		return m, err
	}
	return m, fillCells(m, sel, cells)
}

// fillCells lays out the open cells.
func fillCells(m []uint16, sel uint64, cells []CellSums) error {
	var limbs [cellLimbs]uint16
	for i := range cells {
		if !cells[i].fill(limbs[:]) {
			return fmt.Errorf("lay out cell %d: %w", i, ErrTooLarge)
		}
		n := cellLimbs
		if sel&selCellRhythm == 0 {
			n -= 2
		}
		if i < numCells && sel>>(selCells+i)&1 != 0 {
			copy(m[cellsAt+cellLimbs*i:][:n], limbs[:])
		}
	}
	return nil
}

// add adds w to s and reports whether no sum overflowed.
func (s *windowSums) add(w *windowSums) bool {
	return addAll(s.values[:], w.values[:]) && addAll(s.bins[:], w.bins[:]) &&
		addAll(s.all[:], w.all[:]) && addAll(s.figures[:], w.figures[:])
}

// addAll adds each term to its sum, and reports whether none overflowed.
func addAll(sums, terms []uint64) bool {
	var carries uint64
	for i := range sums {
		var carry uint64
		sums[i], carry = bits.Add64(sums[i], terms[i], 0)
		carries |= carry
	}
	return carries == 0
}

func (s *windowSums) limbs(sel uint64) ([]uint16, error) {
	m := make([]uint16, Opened)
	if sel&selFirstPart != 0 {
		m[0] = 1
	}
	for j, v := range s.values {
		if selects(sel, j) && !putLimbs(m[firstValueAt+valueLimbs*j:][:valueLimbs], v) {
			return nil, fmt.Errorf("lay out value %d: %w", j, ErrTooLarge)
		}
	}
	for k, n := range s.bins {
		if sel&selHistogram != 0 && !putLimbs(m[binsAt+binLimbs*k:][:binLimbs], n) {
			return nil, fmt.Errorf("lay out bin %d: %w", k, ErrTooLarge)
		}
	}
	for i, v := range s.all {
		if sel&selAll != 0 && !putLimbs(m[momentsAt+valueLimbs*i:][:valueLimbs], v) {
			return nil, fmt.Errorf("lay out sum %d of all intervals: %w", i, ErrTooLarge)
		}
	}
	at := figuresAt
	for i, count := range figureLimbs {
		putLimbs(m[at:][:count], s.figures[i])
		at += count
	}
	return m, nil
}

// putLimbs cuts v into limbs, low first, and reports whether it fits.
func putLimbs(to []uint16, v uint64) bool {
	for i := range to {
		to[i] = uint16(v & (1<<limbBits - 1))
		v >>= limbBits
	}
	return v == 0
}
