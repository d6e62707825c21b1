package zk

import (
	"slices"

	"github.com/consensys/gnark/frontend"
)

// answerSlot holds one patient's window in an answer. An unused slot has the genesis state at both
// ends.
type answerSlot struct {
	Start, End packedState // bound by their commitments alone

	Counts         [9]number // the difference of the states' counts, as [State.elements] packs them
	Sums           [5]number // and that of their sums
	RRCorrection   quotient  // S1²/N
	RateCorrection quotient  // H1²/N
}

func newAnswerSlot() (s answerSlot) {
	for i, bits := range [len(s.Counts)]int{countSlot, countSlot, countSlot, countSlot, countSlot, countSlot,
		irregularAt - analysableAt, pausesAt - irregularAt, countsEnd - pausesAt} {
		s.Counts[i] = newNumber(bits)
	}
	for i, bits := range [len(s.Sums)]int{s2At - s1At, d2At - s2At, h1At - d2At, h2At - h1At, sumsEnd - h2At} {
		s.Sums[i] = newNumber(bits)
	}
	s.RRCorrection, s.RateCorrection = newQuotient(56, countSlot), newQuotient(56, countSlot)
	return s
}

func (s *answerSlot) numbers() []number {
	return slices.Concat(s.Counts[:], s.Sums[:], s.RRCorrection.numbers(), s.RateCorrection.numbers())
}

// slotSums are the sums of one slot's window, named as in [State].
type slotSums struct {
	n, m, nn50, nirr, obs, rej    frontend.Variable
	analysable, irregular, pauses frontend.Variable
	s1, s2, d2, h1, h2            frontend.Variable

	hasBeats             frontend.Variable // a bit
	withinRR, withinRate frontend.Variable // as [within] returns them
}

// sums unpacks the difference of the two states. Packing is linear, and the parts have fewer bits
// than p. The result is thus unique, and it is right if the window has at most MaxWindow epochs.
func (s *answerSlot) sums(g gadgets) slotSums {
	g.decompose("difference of the counts", s.difference(g, countsElement), s.Counts[:]...)
	g.decompose("difference of the sums", s.difference(g, sumsElement), s.Sums[:]...)
	var w slotSums
	for i, to := range []*frontend.Variable{&w.n, &w.m, &w.nn50, &w.nirr, &w.obs, &w.rej, &w.analysable, &w.irregular, &w.pauses} {
		*to = s.Counts[i].value(g)
	}
	for i, to := range []*frontend.Variable{&w.s1, &w.s2, &w.d2, &w.h1, &w.h2} {
		*to = s.Sums[i].value(g)
	}
	empty := g.IsZero(w.n)
	divisor := g.Add(w.n, empty)
	w.hasBeats = g.Sub(1, empty)
	w.withinRR = g.Sub(w.s2, g.divide("correction term of the intervals", s.RRCorrection, g.Mul(w.s1, w.s1), divisor))
	w.withinRate = g.Sub(w.h2, g.divide("correction term of the rates", s.RateCorrection, g.Mul(w.h1, w.h1), divisor))
	return w
}

func (s *answerSlot) difference(a arithmetic, element int) frontend.Variable {
	return a.Sub(s.End.Elements[element], s.Start.Elements[element])
}

// values returns the slot's share of the plaintext's values. It has none in fast and slow time,
// which follow from the bins of all slots.
func (w *slotSums) values() [numValues]frontend.Variable {
	return [numValues]frontend.Variable{w.hasBeats, w.n, w.s1, w.s2, w.m, w.d2, w.nn50, w.nirr, w.h1, w.h2, w.obs, w.rej,
		w.withinRR, w.withinRate, w.analysable, w.irregular, w.pauses, 0, 0}
}
