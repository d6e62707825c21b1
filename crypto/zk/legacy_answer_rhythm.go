package zk

import "github.com/consensys/gnark/frontend"

// This file holds what the answer circuits of System2 add to those of
// System1: the values 14 to 18, and profiles. The limbs from coefficient
// 77 on are bins or cells:
//
//	histogram or rhythm   the bins are the differences of the states; a histogram opens them
//	profile               the cells, open or not, add up to the window's totals
//
// A cell is open if the selection releases it. The totals of a profile are thus
// proven, while their distribution over the cells is only declared by the
// gateway. A profile releases nothing else from which a suppressed cell could
// be derived.

// rhythmBytes are the bytes of the three sums in element 8 above the counts: 2 and 2
// bits, 2 and 2 bits, 3 and 1 bit.
const rhythmBytes = 3 + 3 + 4

// tops returns the top bytes of the sums in Rhy, shifted left so that the byte
// lookup bounds them to 2, 2 and 1 bits.
func (c *legacyAnswerCircuit) tops(api frontend.API) (out []frontend.Variable) {
	for _, p := range c.P {
		if c.rhythm {
			out = append(out, api.Mul(64, p.Rhy[2]), api.Mul(64, p.Rhy[5]), api.Mul(128, p.Rhy[9]))
		}
	}
	return out
}

// rhythm returns the counts of analysable epochs, irregular epochs and pauses,
// or nil for System1.
func (p legacyPatient) rhythm(api frontend.API) []frontend.Variable {
	if len(p.Rhy) == 0 {
		return nil
	}
	return vars(join(api, 8, p.Rhy[:3]...), join(api, 8, p.Rhy[3:6]...), join(api, 8, p.Rhy[6:]...))
}

// selection returns the bits of Sel.
func (c *legacyAnswerCircuit) selection(api frontend.API) []frontend.Variable {
	if !c.rhythm {
		return api.ToBinary(c.Sel, 16)
	}
	return api.ToBinary(c.Sel, selBits)
}

// isProfile returns the number of open cells, which is 0 unless the query is a
// profile.
func (c *legacyAnswerCircuit) isProfile(api frontend.API, sel []frontend.Variable) frontend.Variable {
	return sumOf(api, sel[selCells:])
}

// binsOrCells ties the limbs to the states where they are bins (A5).
func (c *legacyAnswerCircuit) binsOrCells(api frontend.API, sel []frontend.Variable) {
	needed := api.Add(sel[15], sel[selRhythmBit])
	for e := range NumBins / 8 {
		var diff []frontend.Variable
		for p := range c.P {
			diff = append(diff, api.Sub(c.St[2*p+1][e], c.St[2*p][e]))
		}
		bins := make([]frontend.Variable, 8)
		for k := range bins {
			bins[k] = c.bin(api, 8*e+k)
		}
		c.equal(api, groupHistogram, api.Mul(needed, api.Sub(sumOf(api, diff), join(api, binSlot, bins...))), 0)
	}
}

func (c *legacyAnswerCircuit) bin(api frontend.API, k int) frontend.Variable {
	return join(api, limbBits, c.binLimb(api, binLimbs*k), c.binLimb(api, binLimbs*k+1))
}

// pace returns fast and slow time. It costs no constraint.
func (c *legacyAnswerCircuit) pace(api frontend.API) (fast, slow frontend.Variable) {
	var f, s []frontend.Variable
	for k := range NumBins {
		f = append(f, api.Mul(fastWeight(k), c.bin(api, k)))
		s = append(s, api.Mul(slowWeight(k), c.bin(api, k)))
	}
	return sumOf(api, f), sumOf(api, s)
}

// cellTotals ties the cells of a profile to the totals of its window (A8).
func (c *legacyAnswerCircuit) cellTotals(api frontend.API, sel []frontend.Variable, perValue [][]frontend.Variable) {
	open := c.isProfile(api, sel)
	at := 0
	for _, sum := range []struct{ value, limbs int }{{1, 2}, {2, 3}, {14, 1}, {15, 1}} {
		var cells []frontend.Variable
		for i := range numCells {
			var limbs []frontend.Variable
			for k := range sum.limbs {
				limbs = append(limbs, c.limb(api, cellsAt+cellLimbs*i+at+k))
			}
			cells = append(cells, join(api, limbBits, limbs...))
		}
		c.equal(api, groupCells, api.Mul(open, api.Sub(sumOf(api, perValue[sum.value]), sumOf(api, cells))), 0)
		at += sum.limbs
	}
}

// openLimbs returns, for each coefficient from 77 on, whether it is released as
// part of a bin or of a cell. Sel never selects both. It returns nil for
// System1.
func (c *legacyAnswerCircuit) openLimbs(api frontend.API, sel []frontend.Variable) []frontend.Variable {
	if !c.rhythm {
		return nil
	}
	open := make([]frontend.Variable, binsAt+binLimbs*NumBins-cellsAt)
	if c.off(groupOpen) {
		for i := range open {
			open[i] = 1
		}
		return open
	}
	for i := range open {
		open[i] = 0
		if i >= binsAt-cellsAt {
			open[i] = sel[15]
		}
	}
	for cell := range numCells {
		isOpen := sel[selCells+cell]
		rhythm := api.Mul(isOpen, sel[selCellRhythmBit])
		for k := range cellLimbs {
			if k >= cellLimbs-2 {
				isOpen = rhythm
			}
			at := cellLimbs*cell + k
			open[at] = api.Add(open[at], isOpen)
		}
	}
	return open
}

// legacyHiddenLimbs returns the limbs that the circuit constrains from coefficient 77
// on, whether or not they are released.
func (w *AnswerWitness) legacyHiddenLimbs(sel uint64) ([]uint16, error) {
	switch {
	case sel>>selCells != 0:
		m := make([]uint16, Opened)
		return m, fillCells(m, sel|selCellRhythm|(1<<numCells-1)<<selCells, w.Cells)
	case sel&(selHistogram|selRhythm) != 0:
		return Plaintext(1|selHistogram, w.Start, w.End)
	}
	return make([]uint16, Opened), nil
}
