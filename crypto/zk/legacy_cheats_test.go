package zk

import (
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"

	"statnet/test/must"
)

// smallValue reads back an assigned input; false if it is not a small number.
func smallValue(v frontend.Variable) (uint64, bool) {
	var e fr.Element
	if _, err := e.SetInterface(v); err != nil {
		return 0, false
	}
	return e.Uint64(), e.IsUint64()
}

// count sets the multiplicities that the inputs have now.
func count(mult []frontend.Variable, lists ...[]frontend.Variable) {
	var values []uint64
	for _, l := range lists {
		for _, v := range l {
			if n, ok := smallValue(v); ok {
				values = append(values, n)
			}
		}
	}
	assign(mult, tally(len(mult), values))
}

// answerCheat changes randomness and plaintext before encryption, and inputs
// after assignment.
func answerCheat(before func(w *AnswerWitness), after func(st *AnswerStatement, c *legacyAnswerCircuit)) func(t testing.TB) forgery {
	return cheatOn(0xffff|selRhythm, before, after)
}

func cheatOn(sel uint64, before func(w *AnswerWitness), after func(st *AnswerStatement, c *legacyAnswerCircuit)) func(t testing.TB) forgery {
	return func(t testing.TB) forgery {
		s := newSampler(legacyToy, 21)
		st, w := s.someAnswer(t, 2, sel)
		if before != nil {
			before(&w)
		}
		reencrypt(t, s, &st, w)
		c := newLegacyAnswerCircuit(legacyToy, 4)
		must.OK(t, c.assign(st.Sel, w, st.legacyRemainders(w.U, w.M)))
		if after != nil {
			after(&st, c)
		}
		c.recount()
		return forgery{st: st, a: c.attempt()}
	}
}

// recount sets the multiplicities of bytes and nibbles.
func (c *legacyAnswerCircuit) recount() {
	lists := [][]frontend.Variable{c.R0, c.R1, c.VB, c.HB}
	for _, p := range c.P {
		lists = append(lists, p.bytes(), topsOf(p))
	}
	count(c.MR, lists...)
	count(c.MN, c.VN, c.HN)
}

// topsOf are the values of tops, as bytes.
func topsOf(p legacyPatient) (out []frontend.Variable) {
	for at, times := range map[int]uint64{2: 64, 5: 64, 9: 128} {
		if n, ok := smallValue(p.Rhy[at]); ok {
			out = append(out, n*times)
		}
	}
	return out
}

func bentAnswer(t testing.TB) forgery {
	s := newSampler(legacyToy, 22)
	st, w := s.someAnswer(t, 2, 0xffff)
	w.U[0] = 2
	reencrypt(t, s, &st, w)
	r := st.legacyRemainders(w.U, w.M)
	w.U[0] = 1 // the value that is packed
	c := newLegacyAnswerCircuit(legacyToy, 4)
	must.OK(t, c.assign(st.Sel, w, r))
	return forgery{st, c.attempt(), &bent{ternaryDigits, fr.One()}}
}

// lessQuotient makes W of patient 0 one too large.
func lessQuotient(c *legacyAnswerCircuit) (n int64) {
	shiftInt(&c.P[0].Div[0].Quo[0], -1)
	v, _ := smallValue(c.P[0].Cnt[0])
	return int64(v)
}

var answerCheats = []cheat{
	{"tampered c0", Answer4, groupIdentity, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.C0 = plusOne(st.C0) })},
	{"tampered c1", Answer4, groupIdentity, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.C1 = plusOne(st.C1) })},
	{"tampered c0, hidden in a quotient", Answer4, groupQuotient, answerCheat(nil, func(st *AnswerStatement, c *legacyAnswerCircuit) {
		st.C0 = plusOne(st.C0)
		shift(&c.R0[0], minusOneOverQ())
	})},
	{"u_0 = 2", Answer4, groupTernary, bentAnswer},
	{"u_last = 2", Answer4, groupLast, answerCheat(func(w *AnswerWitness) { w.U[len(w.U)-1] = 2 }, nil)},
	{"e0 = 22", Answer4, groupError, answerCheat(func(w *AnswerWitness) { w.E0[0] = maxError + 1 }, nil)},
	{"e1 = 22", Answer4, groupError, answerCheat(func(w *AnswerWitness) { w.E1[3] = maxError + 1 }, nil)},
	{"limb of 4096 and more", Answer4, groupNibble, answerCheat(func(w *AnswerWitness) { w.M[limbAt(2)] += 4096; w.M[limbAt(2)+1]-- }, nil)},
	{"states that nobody committed to", Answer4, groupOpening, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.End[0] = fullState().Commit() })},
	{"one patient's history for another's", Answer4, groupOpening, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.Start[0], st.Start[1] = st.Start[1], st.Start[0] })},
	{"difference of states off by one", Answer4, groupDifference, answerCheat(func(w *AnswerWitness) { w.M[limbAt(5)]++ }, func(_ *AnswerStatement, c *legacyAnswerCircuit) {
		shiftInt(&c.P[0].Sum[12], 1)
	})},
	{"W + 1, quotient too small", Answer4, groupDivision, answerCheat(func(w *AnswerWitness) { w.M[limbAt(12)]++ }, func(_ *AnswerStatement, c *legacyAnswerCircuit) {
		lessQuotient(c)
	})},
	{"W + 1, remainder above divisor", Answer4, groupRemainder, answerCheat(func(w *AnswerWitness) { w.M[limbAt(12)]++ }, func(_ *AnswerStatement, c *legacyAnswerCircuit) {
		shiftInt(&c.P[0].Div[0].Rem[0], lessQuotient(c))
	})},
	{"sum of the intervals + 1", Answer4, groupValues, answerCheat(func(w *AnswerWitness) { w.M[limbAt(2)]++ }, nil)},
	{"value that is not selected", Answer4, groupValues, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.Sel &^= 1 << 9 })},
	{"bin + 1", Answer4, groupHistogram, cheatOn(0xffff, func(w *AnswerWitness) { w.M[binsAt+2*40]++ }, moreAt(binsAt+2*40))},
	{"histogram that is not selected", Answer4, groupOpen, answerCheat(nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.Sel &^= selHistogram })},
	{"irregular epoch that is none", Answer4, groupValues, answerCheat(func(w *AnswerWitness) { w.M[limbAt(15)]++ }, nil)},
	{"fast time + 1", Answer4, groupValues, answerCheat(func(w *AnswerWitness) { w.M[limbAt(17)]++ }, nil)},
	{"beat in a cell that is in no total", Answer4, groupCells, cheatOn(someProfile, func(w *AnswerWitness) { w.M[cellsAt+cellLimbs]++ }, moreAt(cellsAt+cellLimbs))},
	{"irregular epoch in a cell that is in no total", Answer4, groupCells, cheatOn(someProfile, func(w *AnswerWitness) { w.M[cellsAt+cellLimbs+6]++ }, moreAt(cellsAt+cellLimbs+6))},
	{"cell that is closed", Answer4, groupOpen, cheatOn(someProfile, nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.Sel ^= 3 << selCells })},
	{"irregular time of a cell that is not asked for", Answer4, groupOpen, cheatOn(someProfile, nil, func(st *AnswerStatement, _ *legacyAnswerCircuit) { st.Sel &^= selCellRhythm })},
}

// moreAt adds one to the value that coefficient i reveals.
func moreAt(i int) func(*AnswerStatement, *legacyAnswerCircuit) {
	return func(_ *AnswerStatement, c *legacyAnswerCircuit) {
		shiftInt(&c.HB[i-cellsAt], 1)
		c.recount()
	}
}

// shareCheat starts from a share of two sub-keys with unopened coefficients.
func shareCheat(sh shape, before func(w *KeySwitchWitness, e, ePrime []int8, smudge []int128), after func(st *KeySwitchStatement, c *legacyKeySwitchCircuit)) func(t testing.TB) forgery {
	return func(t testing.TB) forgery {
		s := newSampler(sh, 24)
		st, w := s.keySwitch(2)
		e, ePrime, smudge := s.short(2*maxError), s.short(maxError), make([]int128, sh.k)
		if before != nil {
			before(&w, e, ePrime, smudge)
		}
		setSigma(&st, &w, w.Sigma, e)
		st.share(w, ePrime, smudge)
		r := st.legacyRemainders(w)
		f := forgery{}
		if w.Sigma[0] > maxKeys {
			f.bend = &bent{sigmaDigits, *new(fr.Element).SetInt64(int64(w.Sigma[0]) - maxKeys)}
			w.Sigma[0] = maxKeys
		}
		if w.V[0] > 1 {
			f.bend = &bent{ternaryDigits, *new(fr.Element).SetInt64(int64(w.V[0]) - 1)}
			w.V[0] = 1
		}
		c := newLegacyKeySwitchCircuit(sh)
		c.assign(w, r)
		if after != nil {
			after(&st, c)
		}
		f.st, f.a = st, c.attempt()
		return f
	}
}

var keySwitchCheats = []cheat{
	{"tampered h1", KeySwitch, groupIdentity, shareCheat(legacyTail, nil, func(st *KeySwitchStatement, _ *legacyKeySwitchCircuit) { st.H1 = plusOne(st.H1) })},
	{"other sub-keys", KeySwitch, groupIdentity, shareCheat(legacyTail, nil, func(st *KeySwitchStatement, _ *legacyKeySwitchCircuit) { st.B = plusOne(st.B) })},
	{"tampered h0", KeySwitch, groupShare, shareCheat(legacyTail, nil, func(st *KeySwitchStatement, _ *legacyKeySwitchCircuit) { st.H0 = plusOne(st.H0) })},
	{"tampered h0, hidden in a quotient", KeySwitch, groupQuotient, shareCheat(legacyTail, nil, func(st *KeySwitchStatement, c *legacyKeySwitchCircuit) {
		st.H0 = plusOne(st.H0)
		shift(&c.RC[0], minusOneOverQ())
	})},
	{"tampered h1, hidden in a quotient", KeySwitch, groupQuotient, shareCheat(legacyTail, nil, func(st *KeySwitchStatement, c *legacyKeySwitchCircuit) {
		st.H1 = plusOne(st.H1)
		shift(&c.RB[0], minusOneOverQ())
	})},
	{"sigma = 5", KeySwitch, groupSigma, shareCheat(legacyTail, func(w *KeySwitchWitness, _, _ []int8, _ []int128) { w.Sigma[0] = maxKeys + 1 }, nil)},
	{"v_0 = 2", KeySwitch, groupTernary, shareCheat(legacyTail, func(w *KeySwitchWitness, _, _ []int8, _ []int128) { w.V[0] = 2 }, nil)},
	{"v_last = 2", KeySwitch, groupLast, shareCheat(legacyTail, func(w *KeySwitchWitness, _, _ []int8, _ []int128) { w.V[len(w.V)-1] = 2 }, nil)},
	{"e = 85", KeySwitch, groupError, shareCheat(legacyTail, func(_ *KeySwitchWitness, e, _ []int8, _ []int128) { e[0] = maxErrors + 1 }, nil)},
	{"e' = 22", KeySwitch, groupErrorB, shareCheat(legacyTail, func(_ *KeySwitchWitness, _, e []int8, _ []int128) { e[0] = maxError + 1 }, nil)},
	{"E0 = 2^72", KeySwitch, groupTop, shareCheat(legacyTail, func(_ *KeySwitchWitness, _, _ []int8, s []int128) { s[0] = int128{hi: 1 << 8} }, nil)},
	{"E0 = -2^72 - 1", KeySwitch, groupQuotient, shareCheat(legacyTail, func(_ *KeySwitchWitness, _, _ []int8, s []int128) { s[0] = int128{hi: -1 << 8}.sub(small(1)) }, func(_ *KeySwitchStatement, c *legacyKeySwitchCircuit) {
		assign(c.L[:smudgeLimbs], make([]uint64, smudgeLimbs))
		c.L[0], c.Top[0] = -1, 0
	})},
}
