package zk

import (
	"math/big"
	"slices"
	"testing"

	"statnet/test/must"
)

const (
	everySum    = 0xffff | selRhythm | selAll
	someFigures = 1 | selFirstPart | selFigures
)

// answerLie describes an attack on an answer about two patients. Each of its parts may be missing.
type answerLie struct {
	sel    uint64
	gadget falsifier                              // whose sums replace those of the plaintext
	before func(*AnswerWitness)                   // changes what is encrypted
	after  func(*AnswerStatement, *answerCircuit) // changes the statement or the inputs
}

func (l answerLie) forge(t testing.TB) forgedWitness {
	s := newSampler(toyShape, 21)
	st, w := s.someAnswer(t, 2, l.sel)
	if l.sel == someFigures { // the first patient is irregular, whatever the sampler drew
		w.End[0].Irregular = w.Start[0].Irregular + 1
		restate(t, s, &st, &w)
	}
	state := func(g gadgets) (*answerCircuit, *attempt) {
		reencrypt(t, s, &st, w)
		limbs, err := w.limbs(st.Sel)
		must.OK(t, err)
		c0, c1 := st.remainders(w.U, w.M)
		a := newAnswerCircuit(toyShape, st.slots())
		a.assign(st, w, limbs, c0, c1)
		return a, a.complete(g, st.Sel)
	}
	if first := l.gadget; first.target != "" {
		honest := slices.Clone(w.M)
		state(&first)
		first.layOut(w.M)
		if slices.Equal(w.M, honest) {
			t.Fatal("the false gadget changes no sum")
		}
	}
	if l.before != nil {
		l.before(&w)
	}
	a, attempt := state(&l.gadget)
	if l.after != nil {
		l.after(&st, a)
	}
	f := forgedWitness{st: st, a: attempt}
	if w.U[0] == 2 {
		f.hints = digitOfTwo(&a.U, 0)
	}
	a.inputs(assigner{}).count()
	return f
}

// layOut writes the sums that the falsifier has noted into a plaintext.
func (f *falsifier) layOut(m []uint16) {
	for j, v := range f.values {
		putLimbs(m[limbAt(j+1):][:valueLimbs], integerOf(v).Uint64())
	}
	at := figuresAt
	for j, v := range f.figures {
		putLimbs(m[at:][:figureLimbs[j]], integerOf(v).Uint64())
		at += figureLimbs[j]
	}
}

// onePlus adds one to a coefficient of the plaintext, and to its limb.
func onePlus(sel uint64, i int) func(testing.TB) forgedWitness {
	var want uint16
	return answerLie{sel: sel,
		before: func(w *AnswerWitness) { w.M[i]++; want = w.M[i] },
		after: func(_ *AnswerStatement, a *answerCircuit) {
			if i >= firstLimbAt {
				a.LimbBytes[i-firstLimbAt], a.LimbNibbles[i-firstLimbAt] = want&0xff, want>>8
			}
		},
	}.forge
}

// unselected encrypts the sums of sel, but states a selection with some bits inverted.
func unselected(sel, bits uint64) func(testing.TB) forgedWitness {
	return answerLie{sel: sel, after: func(st *AnswerStatement, _ *answerCircuit) { st.Sel ^= bits }}.forge
}

// misrounded returns the attacks that add one to a quotient, and that subtract one.
func misrounded(sel uint64, quotients ...group) (list []attack) {
	for _, g := range quotients {
		list = append(list,
			attack{string(g) + " + 1", g + " is not too large", answerLie{sel: sel, gadget: falsifier{target: g, by: 1}}.forge},
			attack{string(g) + " - 1", g + " is not too small", answerLie{sel: sel, gadget: falsifier{target: g, by: -1}}.forge})
	}
	return list
}

func answerAttacks() []attack {
	encrypting := func(change func(*AnswerWitness)) func(testing.TB) forgedWitness {
		return answerLie{sel: everySum, before: change}.forge
	}
	stating := func(change func(*AnswerStatement, *answerCircuit)) func(testing.TB) forgedWitness {
		return answerLie{sel: everySum, after: change}.forge
	}
	return append(misrounded(everySum, "correction term of the intervals", "correction term of the rates"), []attack{
		{"another patient's start", "start commitment", stating(func(st *AnswerStatement, _ *answerCircuit) { st.Start[0] = st.Start[1] })},
		{"another patient's end", "end commitment", stating(func(st *AnswerStatement, _ *answerCircuit) { st.End[0] = st.End[1] })},
		{"another twelfth element", "end commitment", encrypting(func(w *AnswerWitness) { w.End[0].All.N++; w.M[momentsAt]++ })},
		{"beats in an unused slot", "end commitment", encrypting(func(w *AnswerWitness) {
			w.Start, w.End = append(w.Start, State{}), append(w.End, w.End[0])
			w.M, _ = Plaintext(everySum, w.Start, w.End)
		})},
		{"one pause more", "difference of the counts", answerLie{sel: everySum, gadget: falsifier{target: "difference of the counts", by: 1}}.forge},
		{"other squares of the rates", "difference of the sums", answerLie{sel: everySum, gadget: falsifier{target: "difference of the sums", by: 1}}.forge},

		{"sum of the intervals + 1", "values", onePlus(everySum, limbAt(valueS1))},
		{"fast time + 1", "values", onePlus(everySum, limbAt(valueFast))},
		{"a value that is not selected", "values", unselected(everySum, 1<<valueH2)},
		{"bin + 1", "bins", onePlus(0xffff, binsAt+2*40)},
		{"fast time from a hidden bin", "bins", answerLie{sel: 1 | selRhythm,
			before: func(w *AnswerWitness) { w.M[limbAt(valueFast)] += uint16(fastWeight(0)) },
			after:  func(_ *AnswerStatement, a *answerCircuit) { a.LimbBytes[binsAt-firstLimbAt] = 1 },
		}.forge},
		{"a beat in a cell that is in no total", "cells", onePlus(someProfile, cellsAt+cellLimbs)},
		{"an irregular epoch in a cell that is in no total", "cells", onePlus(someProfile, cellsAt+cellLimbs+6)},
		{"a beat in the first cell, which alone is open", "cells", onePlus(1|1<<selCells, cellsAt)},
		{"a beat in the last cell, which alone is open", "cells", onePlus(1|1<<(selBits-1), cellsAt+cellLimbs*(numCells-1))},
		{"number of all intervals + 1", "all intervals", onePlus(everySum, momentsAt)},
		{"last limb of all intervals + 1", "all intervals", onePlus(everySum, binsAt-1)},
		{"a histogram that is not selected", "hidden limbs", unselected(everySum, selHistogram)},
		{"all intervals that are not selected", "hidden limbs", unselected(everySum, selAll)},
		{"a closed cell", "hidden limbs", unselected(someProfile, 3<<selCells)},
		{"the rhythm of a cell that is not selected", "hidden limbs", unselected(someProfile, selCellRhythm)},
		{"a message in an unused coefficient", "hidden limbs", onePlus(everySum, figuresAt)},
		{"a limb of 4096 and more", "nibbles", encrypting(func(w *AnswerWitness) { w.M[limbAt(valueS1)] += 4096; w.M[limbAt(valueS1)+1]-- })},
		{"a limb of 4096 and more, in its byte", "bytes", answerLie{sel: everySum,
			before: func(w *AnswerWitness) { w.M[limbAt(valueS1)] += 4096; w.M[limbAt(valueS1)+1]-- },
			after: func(_ *AnswerStatement, a *answerCircuit) {
				i := limbAt(valueS1) - firstLimbAt
				a.LimbBytes[i], a.LimbNibbles[i] = a.LimbBytes[i].(int)+4096, a.LimbNibbles[i].(int)-16
			}}.forge},
		{"a rejected beat more, borrowed from the observed seconds", "bytes", answerLie{sel: 1 | 1<<valueREJ,
			before: func(w *AnswerWitness) { w.M[limbAt(valueREJ)]++ },
			after: func(_ *AnswerStatement, a *answerCircuit) {
				var ar assigner
				observed, rejected := a.Slots[0].Counts[4], a.Slots[0].Counts[5]
				rejected.set(ar.Add(rejected.value(ar), 1))
				overfill(observed, ar.Sub(observed.value(ar), pow2(countSlot)))
			}}.forge},

		{"a second gateway", "identity", onePlus(everySum, 0)},
		{"one patient more", "identity", onePlus(everySum, limbAt(valuePatients))},
		{"4096 patients more", "identity", onePlus(everySum, limbAt(valuePatients)+1)},
		{"tampered c0", "identity", stating(func(st *AnswerStatement, _ *answerCircuit) { st.C0 = bumped(st.C0, Opened-1, 1) })},
		{"tampered c1", "identity", stating(func(st *AnswerStatement, _ *answerCircuit) { st.C1 = bumped(st.C1, 0, 1) })},
		{"tampered c1, hidden in a quotient", "quotients", stating(func(st *AnswerStatement, a *answerCircuit) {
			st.C1 = bumped(st.C1, 0, 1)
			addOver(&a.Noise.High[0], new(big.Int).Lsh(negQ, nibbleBits))
		})},
		{"e0 = 22", "errors", encrypting(func(w *AnswerWitness) { w.E0[Opened-1] = maxError + 1 })},
		{"e1 = -22", "errors", encrypting(func(w *AnswerWitness) { w.E1[3] = -maxError - 1 })},
		{"u_0 = 2", "ternary", encrypting(func(w *AnswerWitness) { copy(w.U, []int8{2, 0, 0, 0, 0}) })},
		{"u_last = 2", "last coefficient", encrypting(func(w *AnswerWitness) { w.U[len(w.U)-1] = 2 })},
	}...)
}

func figureAttacks() []attack {
	lie := func(target group, by int) func(testing.TB) forgedWitness {
		return answerLie{sel: someFigures, gadget: falsifier{target: target, by: by}}.forge
	}
	list := append(misrounded(someFigures, "heart rate", "rejected share", "SDNN", "RMSSD"), []attack{
		{"a slow heart at the cap", "cap of the heart rate", lie("cap of the heart rate", 0)},
		{"a patient's rhythm inverted", "irregular patient", lie("irregular patient", 0)},
		{"an irregular patient counted twice", "bit of a comparison", lie("irregular patient", 1)},
		{"heart rate + 1, with a negative remainder in a byte", "bytes", answerLie{sel: someFigures,
			gadget: falsifier{target: "heart rate", by: 1},
			after: func(_ *AnswerStatement, a *answerCircuit) {
				var ar assigner
				w, rate := a.Slots[0].sums(ar), a.Figures[0].Rate
				remainder := ar.Sub(ar.Mul(rateScale, ar.Add(w.n, w.rej)), ar.Mul(w.obs, rate.Value.value(ar)))
				rate.Slack.set(ar.Sub(w.obs, remainder, 1))
				overfill(rate.Remainder, remainder)
			}}.forge},
		{"a message behind the figures", "hidden limbs", onePlus(someFigures, figuresEnd)},
		{"a pooled sum beside the figures", "values", onePlus(someFigures, limbAt(valueN))},
	}...)
	for at := figuresAt; at < figuresEnd; at++ {
		list = append(list, attack{"a limb of the figures + 1", "patients' figures", onePlus(someFigures, at)})
	}
	return list
}
