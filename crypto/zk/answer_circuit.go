package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// answerCircuit proves an [AnswerStatement]: modulo Q and X^n+1,
//
//	c1 = a·u + e1                 in all n coefficients
//	c0 = b·u + e0 + Delta·m       in the k that are ever decrypted
//
// with u ternary, |e0|, |e1| ≤ maxError, and m the [Plaintext] of the committed states. These are
// the two folded runs of an [identity]. No coefficient of c1 may be left out: each of its errors
// reaches the result, and one large error would reveal the key.
type answerCircuit struct {
	Digest  frontend.Variable   `gnark:",public"`
	Sel     frontend.Variable   `gnark:",public"`
	Com     []frontend.Variable `gnark:",public"` // start and end of each slot
	Runs    frontend.Variable   `gnark:",public"` // c1 and c0 at gamma
	Windows []frontend.Variable `gnark:",public"` // a and b at gamma

	Slots   []answerSlot
	Figures []slotFigures // of each slot, in answer16 alone

	// The limbs of the coefficients from firstLimbAt on, as a byte and a nibble. From cellsAt on
	// they may hold sums that the circuit needs and m does not release.
	LimbBytes, LimbNibbles []frontend.Variable

	U     ternary
	Noise noise
	Edges edges

	ByteCounts   [256]frontend.Variable
	NibbleCounts [nibbleValues]frontend.Variable
	Mask0, Mask1 frontend.Variable

	omit func(group) bool `gnark:"-"` // tests only
}

// firstLimbAt is the first coefficient of value 1. Value 0, the number of patients, needs no limbs.
const firstLimbAt = firstValueAt + valueLimbs

func newAnswerCircuit(sh shape, slots int) *answerCircuit {
	a := &answerCircuit{
		Com: blank(2 * slots), Windows: blank(sh.windows()),
		LimbBytes: blank(Opened - firstLimbAt), LimbNibbles: blank(Opened - firstLimbAt),
		U: newTernary(sh), Noise: newNoise(sh.n + Opened), Edges: newEdges(sh),
	}
	for range slots {
		a.Slots = append(a.Slots, newAnswerSlot())
		if slots == MaxPatients {
			a.Figures = append(a.Figures, newSlotFigures())
		}
	}
	return a
}

// Define implements frontend.Circuit.
func (a *answerCircuit) Define(api frontend.API) error {
	c := newConstrainer(api, a.omit)
	for i := range a.Slots {
		if err := a.Slots[i].Start.open(c, "start commitment", a.Com[2*i]); err != nil {
			return err
		}
		if err := a.Slots[i].End.open(c, "end commitment", a.Com[2*i+1]); err != nil {
			return err
		}
	}
	sel := selection(api.ToBinary(a.Sel, selBits))
	m := a.message(c, sel, a.tieLimbs(c, sel))

	terms := a.Noise.terms(c)
	c1, c0 := terms[:len(terms)-Opened/2], terms[len(terms)-Opened/2:]
	for i := range c0 {
		c0[i] = c.Add(c0[i], c.Mul(m[i], deltaQ), c.Mul(m[Opened/2+i], new(big.Int).Mul(deltaQ, foldT)))
	}
	id := identity{value: a.Runs, factors: []factor{{a.U, a.Windows}}, terms: [numRuns][]frontend.Variable{c1, c0}, edges: a.Edges}
	return id.check(c, a.inputs(c), a.Mask0, a.Mask1)
}

func (a *answerCircuit) inputs(ar arithmetic) inputList {
	var numbers []number
	others := concat(vars(a.Digest, a.Sel), a.Com, a.U.inputs(), concat(a.Edges[:]...), vars(a.Mask0))
	for i := range a.Slots {
		numbers = append(numbers, a.Slots[i].numbers()...)
	}
	for _, f := range a.Figures {
		numbers = append(numbers, f.numbers()...)
		others = append(others, f.Capped.Bit, f.Irregular.Bit)
	}
	checks := append(a.Noise.checks(),
		byteCheck(ar, a.ByteCounts[:], numbers, a.LimbBytes, nil),
		rangeCheck{group: "nibbles", table: upTo(nibbleValues), counts: a.NibbleCounts[:], queries: a.LimbNibbles})
	return inputList{checks, others}
}

// selection holds the bits of Sel. [AnswerStatement.checkSelection] has made sure that they open
// no coefficient twice.
type selection []frontend.Variable

// limbs returns the number in the limbs of so many coefficients from at on.
func (a *answerCircuit) limbs(ar arithmetic, at, count int) frontend.Variable {
	limbs := blank(count)
	for i := range limbs {
		limbs[i] = join(ar, 8, a.LimbBytes[at+i-firstLimbAt], a.LimbNibbles[at+i-firstLimbAt])
	}
	return join(ar, limbBits, limbs...)
}

// tieLimbs ties the limbs to the states, and returns the number of slots with beats.
func (a *answerCircuit) tieLimbs(g gadgets, sel selection) (patients frontend.Variable) {
	slots := make([]slotSums, len(a.Slots))
	for i := range slots {
		slots[i] = a.Slots[i].sums(g)
	}
	var values [numValues]frontend.Variable
	for j := range values {
		values[j] = a.total(g, func(slot int) frontend.Variable { return slots[slot].values()[j] })
	}
	values[valueFast], values[valueSlow] = a.tieBins(g, sel)
	for j := 1; j < numValues; j++ {
		g.product("values", sel[selBitOf(j)], values[j], a.limbs(g, firstValueAt+valueLimbs*j, valueLimbs))
	}
	a.tieCells(g, sel, &values)
	a.tieAllIntervals(g, sel)
	if len(a.Figures) > 0 {
		a.tieFigures(g, sel, slots)
	}
	return values[valuePatients]
}

// total returns the sum of a term over all slots.
func (a *answerCircuit) total(ar arithmetic, term func(slot int) frontend.Variable) frontend.Variable {
	terms := blank(len(a.Slots))
	for slot := range terms {
		terms[slot] = term(slot)
	}
	return sumOf(ar, terms)
}

// tieBins ties the bins to the states, if the histogram or the rhythm is selected, and returns fast
// and slow time. The statement bounds patients × epochs, so that no bin carries into the next.
func (a *answerCircuit) tieBins(g gadgets, sel selection) (fast, slow frontend.Variable) {
	bins := blank(NumBins)
	for k := range bins {
		bins[k] = a.limbs(g, binsAt+binLimbs*k, binLimbs)
	}
	needed := g.Add(sel[selHistogramBit], sel[selRhythmBit])
	for e := range countsElement {
		packed := a.total(g, func(slot int) frontend.Variable { return a.Slots[slot].difference(g, e) })
		g.product("bins", needed, g.Sub(packed, join(g, binSlot, bins[binsInElement*e:][:binsInElement]...)), 0)
	}
	return weightedSum(g, bins, 0, func(bin uint64) uint64 { return fastWeight(int(bin)) }),
		weightedSum(g, bins, 0, func(bin uint64) uint64 { return slowWeight(int(bin)) })
}

// tieCells requires that the cells of a profile, open or not, add up to the window's totals. Their
// distribution over the cells is only declared.
func (a *answerCircuit) tieCells(g gadgets, sel selection, values *[numValues]frontend.Variable) {
	openCells, at := sumOf(g, sel[selCells:]), cellsAt
	for _, sum := range []struct{ value, limbs int }{{valueN, 2}, {valueS1, 3}, {valueAnalysable, 1}, {valueIrregular, 1}} {
		cells := blank(numCells)
		for i := range cells {
			cells[i] = a.limbs(g, at+cellLimbs*i, sum.limbs)
		}
		g.product("cells", openCells, g.Sub(values[sum.value], sumOf(g, cells)), 0)
		at += sum.limbs
	}
}

// tieAllIntervals ties the sums of all intervals to the states. The statement bounds patients ×
// epochs by maxAllPatientEpochs, so that no sum carries into the next.
func (a *answerCircuit) tieAllIntervals(g gadgets, sel selection) {
	packed := a.total(g, func(slot int) frontend.Variable { return g.Sub(a.Slots[slot].End.All, a.Slots[slot].Start.All) })
	g.product("all intervals", sel[selAllBit], g.Sub(packed, a.limbs(g, momentsAt, numMoments*valueLimbs)), 0)
}

// tieFigures ties the sums of the patients' figures to the slots.
func (a *answerCircuit) tieFigures(g gadgets, sel selection, slots []slotSums) {
	figures := make([][numFigureSums]frontend.Variable, len(slots))
	for i := range slots {
		figures[i] = a.Figures[i].sums(g, sel[selFiguresBit], &slots[i])
	}
	at := figuresAt
	for j, count := range figureLimbs {
		sum := a.total(g, func(slot int) frontend.Variable { return figures[slot][j] })
		g.product("patients' figures", sel[selFiguresBit], a.limbs(g, at, count), sum)
		at += count
	}
}

// message returns the coefficients of m. The limbs of an unselected value are zero already, while
// those from cellsAt on are multiplied by the bit that releases them.
func (a *answerCircuit) message(c constrainer, sel selection, patients frontend.Variable) []frontend.Variable {
	m := blank(Opened)
	for i := range firstLimbAt {
		m[i] = 0
	}
	m[0], m[firstValueAt] = sel[selFirstPartBit], c.Mul(sel[0], patients)
	released := a.released(c, sel)
	for i := firstLimbAt; i < Opened; i++ {
		m[i] = a.limbs(c, i, 1)
		if i >= cellsAt && !c.omits("hidden limbs") {
			m[i] = c.Mul(m[i], sumOf(c, released[i]))
		}
	}
	return m
}

// released returns, for each coefficient from cellsAt on, the bits that release it.
func (a *answerCircuit) released(ar arithmetic, sel selection) (bits [Opened][]frontend.Variable) {
	release := func(bit frontend.Variable, at, count int) {
		for i := at; i < at+count; i++ {
			bits[i] = append(bits[i], bit)
		}
	}
	release(sel[selHistogramBit], binsAt, binLimbs*NumBins)
	release(sel[selAllBit], momentsAt, numMoments*valueLimbs)
	if len(a.Figures) > 0 {
		release(sel[selFiguresBit], figuresAt, figuresEnd-figuresAt)
	}
	for cell := range numCells {
		isOpen, at := sel[selCells+cell], cellsAt+cellLimbs*cell
		release(isOpen, at, cellLimbs-2)
		release(ar.Mul(isOpen, sel[selCellRhythmBit]), at+cellLimbs-2, 2)
	}
	return bits
}
