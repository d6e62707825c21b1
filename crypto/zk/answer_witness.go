package zk

import (
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

// runs returns the public side of the answer's identity.
func (st AnswerStatement) runs() runs {
	a, b := st.PublicKey.windows()
	return runs{foldedRun(st.C1, a), foldedRun(st.C0, b)}
}

// remainders returns the errors and quotients that follow from the ciphertext, the key, u and m:
//
//	c0 = b·u + Delta·m + e0 - Q·r0, c1 = a·u + e1 - Q·r1     over the integers
func (st AnswerStatement) remainders(u []int8, m []uint16) (c0, c1 []remainder) {
	product, _ := make(spectrum, 2*len(u)).addMul(st.PublicKey.spectrum(), transformSmall(u)).reduce()
	var delta, scaled fr.Element
	delta.SetBigInt(deltaQ)
	for i, v := range m {
		scaled.SetUint64(uint64(v))
		product[i].Add(&product[i], scaled.Mul(&scaled, &delta))
	}
	c0, c1 = remaindersOf(st.C0, st.C1, product)
	return c0[:len(m)], c1
}

// assign sets the inputs that state an answer, without checking their ranges. limbs are those of
// [AnswerWitness.limbs].
func (a *answerCircuit) assign(st AnswerStatement, w AnswerWitness, limbs []uint16, c0, c1 []remainder) {
	for i := range a.Slots {
		var start, end State // genesis in an unused slot
		if i < len(w.Start) {
			start, end = w.Start[i], w.End[i]
		}
		a.Slots[i].Start, a.Slots[i].End = start.packed(), end.packed()
	}
	for i, limb := range limbs[firstLimbAt:] {
		a.LimbBytes[i], a.LimbNibbles[i] = int(limb&0xff), int(limb>>8)
	}
	a.U.assign(w.U)
	a.Noise.assign(c1, c0)
	st.runs().assignEdges(a.Edges, w.U)
}

// complete derives all other inputs from those of assign, but for the masks.
func (a *answerCircuit) complete(g gadgets, sel uint64) *attempt {
	bits := make(selection, selBits)
	for i := range bits {
		bits[i] = sel >> i & 1
	}
	a.tieLimbs(g, bits)
	a.inputs(g).count()
	return &attempt{assigned: a, masks: []*frontend.Variable{&a.Mask0, &a.Mask1}}
}

// limbs returns the plaintext with the sums that the circuit needs although sel hides them: the
// closed cells of a profile, or the bins from which fast and slow time follow.
func (w *AnswerWitness) limbs(sel uint64) ([]uint16, error) {
	limbs := slices.Clone(w.M)
	if sel>>selCells != 0 {
		return limbs, fillCells(limbs, selCellRhythm|(1<<numCells-1)<<selCells, w.Cells)
	}
	if sel&(selRhythm|selHistogram) != selRhythm {
		return limbs, nil
	}
	histogram, err := Plaintext(selHistogram, w.Start, w.End)
	if err != nil {
		return nil, err
	}
	copy(limbs[binsAt:], histogram[binsAt:])
	return limbs, nil
}
