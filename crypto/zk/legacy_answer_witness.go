package zk

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

func (st AnswerStatement) legacyInputs(sh shape, digest fr.Element, com []fr.Element) publicInputs {
	return func(gamma *fr.Element) []fr.Element {
		in := make([]fr.Element, 4, 4+len(com))
		in[0], in[3] = digest, fr.NewElement(uint64(st.Sel))
		if gamma != nil {
			p := newPowers(*gamma, sh.n)
			in[1], in[2] = p.at(st.C0, st.C1, false), p.atLifted(st.PublicKey.b, st.PublicKey.a)
		}
		return append(in, com...)
	}
}

// legacyAnswerAttempt takes a statement and a witness that have passed their checks.
func legacyAnswerAttempt(sh shape, st AnswerStatement, w AnswerWitness) (*attempt, error) {
	r := st.legacyRemainders(w.U, w.M)
	for i := range sh.n {
		if r.e0[i].e != small(int64(w.E0[i])) || r.e1[i].e != small(int64(w.E1[i])) {
			return nil, fmt.Errorf("ciphertext is not that of its randomness: %w", ErrWitness)
		}
	}
	if !quotientsFit(r.e0, rangeR) || !quotientsFit(r.e1, rangeR) {
		return nil, fmt.Errorf("answer: %w", ErrReencrypt)
	}
	c := newLegacyAnswerCircuit(sh, st.slots())
	if err := c.assign(st.Sel, w, r); err != nil {
		return nil, err
	}
	return c.attempt(), nil
}

// legacyAnswerRemainders holds the errors and quotients that follow from the
// ciphertext, the key, u and m:
//
//	c0 = b·u + Delta·m + e0 - Q·r0, c1 = a·u + e1 - Q·r1     over the integers
type legacyAnswerRemainders struct {
	e0, e1 []remainder
	k      []fr.Element
}

func (st AnswerStatement) legacyRemainders(u []int8, m []uint16) (r legacyAnswerRemainders) {
	n := len(u)
	product := make(spectrum, 2*n).addMul(st.PublicKey.spectrum(), transformSmall(u))
	reduced, k := product.reduce()
	r.k = negate(k)
	var delta, v fr.Element
	delta.SetBigInt(deltaQ)
	d := integers(fold(st.C0, st.C1, false))
	r.e0, r.e1 = make([]remainder, n), make([]remainder, n)
	for i := range d {
		d[i].Sub(&d[i], &reduced[i])
		if i < len(m) {
			v.SetUint64(uint64(m[i]))
			d[i].Sub(&d[i], v.Mul(&v, &delta))
		}
		r.e0[i], r.e1[i] = newRemainders(&d[i])
	}
	return r
}

// assign sets the secret inputs without checking their ranges. It fails for
// states that no sequence of beats can produce.
func (c *legacyAnswerCircuit) assign(sel uint64, w AnswerWitness, r legacyAnswerRemainders) error {
	n := len(w.U)
	e0, e1, e := make([]uint64, n), make([]uint64, n), make([]uint64, n)
	r0, r1 := make([]uint64, n), make([]uint64, n)
	for i := range n {
		e0[i], r0[i] = r.e0[i].e.lo+maxError, uint64(r.e0[i].r+rangeR/2)
		e1[i], r1[i] = r.e1[i].e.lo+maxError, uint64(r.e1[i].r+rangeR/2)
		e[i] = (2*maxError+1)*e0[i] + e1[i]
		c.E[i] = foldPair(e0[i], e1[i])
	}
	assign(c.U, ternaryDigits.pack(w.U[:n-1]))
	c.ULast = int(w.U[n-1])
	assign(c.R0, r0)
	assign(c.R1, r1)
	assign(c.K, r.k)
	assign(c.ME, tally(len(c.ME), e))
	bytes := [][]uint64{r0, r1}

	hidden := w.M
	if c.rhythm {
		var err error
		if hidden, err = w.legacyHiddenLimbs(sel); err != nil {
			return err
		}
	}
	nibbles := c.assignLimbs(w.M, hidden, &bytes)
	for p := range c.P {
		var start, end State // genesis for unused slots
		if p < len(w.Start) {
			start, end = w.Start[p], w.End[p]
		}
		if err := c.assignPatient(p, &start, &end, &bytes); err != nil {
			return err
		}
	}
	assign(c.MR, tally(len(c.MR), bytes...))
	assign(c.MN, tally(len(c.MN), nibbles))
	return nil
}

// foldPair returns x + T·y.
func foldPair(x, y uint64) fr.Element {
	e := fr.Element{x, 0, y, 0}
	return *e.Mul(&e, &two256)
}

// assignLimbs cuts the values of the plaintext, and the bins or cells behind them, into
// bytes, which it appends, and nibbles, which it returns.
func (c *legacyAnswerCircuit) assignLimbs(m, hidden []uint16, bytes *[][]uint64) (nibbles []uint64) {
	for _, part := range []struct {
		low, high []frontend.Variable
		limbs     []uint16
	}{
		{c.VB, c.VN, m[firstValueAt+valueLimbs:][:len(c.VB)]},
		{c.HB, c.HN, hidden[c.limbsAt:][:len(c.HB)]},
	} {
		low := make([]uint64, len(part.limbs))
		for i, v := range part.limbs {
			low[i] = uint64(v & 0xff)
			part.low[i], part.high[i] = low[i], uint64(v>>8)
			nibbles = append(nibbles, uint64(v>>8))
		}
		*bytes = append(*bytes, low)
	}
	return nibbles
}

// assignPatient sets one slot and appends its bytes.
func (c *legacyAnswerCircuit) assignPatient(p int, start, end *State, bytes *[][]uint64) error {
	for i, s := range []*State{start, end} {
		elements := s.elements()
		assign(c.St[2*p+i], elements[:])
	}
	w, err := difference(start, end)
	if err != nil {
		return err
	}
	v := &w.values
	put := func(to []frontend.Variable, x uint64) {
		b := make([]uint64, len(to))
		for i := range to {
			b[i] = x >> (8 * i) & 0xff
			to[i] = b[i]
		}
		*bytes = append(*bytes, b)
	}
	slot := &c.P[p]
	for i, x := range []uint64{v[1], v[4], v[6], v[7], v[10], v[11]} {
		put(slot.Cnt[4*i:][:4], x)
	}
	at := 0
	for _, f := range []struct {
		size  int
		value uint64
	}{{5, v[2]}, {7, v[3]}, {7, v[5]}, {5, v[8]}, {7, v[9]}} {
		put(slot.Sum[at:][:f.size], f.value)
		at += f.size
	}
	if c.rhythm {
		put(slot.Rhy[:3], v[14])
		put(slot.Rhy[3:6], v[15])
		put(slot.Rhy[6:], v[16])
		*bytes = append(*bytes, []uint64{v[14] >> 16 * 64, v[15] >> 16 * 64, v[16] >> 24 * 128})
	}
	for i, d := range []division{w.rr, w.h} {
		put(slot.Div[i].Quo, d.quo)
		put(slot.Div[i].Rem, d.rem)
		put(slot.Div[i].Slk, max(v[1], 1)-1-d.rem)
	}
	return nil
}

func (c *legacyAnswerCircuit) attempt() *attempt {
	return &attempt{assigned: c, masks: []*frontend.Variable{&c.Mask0, &c.Mask1}}
}
