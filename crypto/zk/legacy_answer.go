package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// legacyAnswerCircuit proves that (c0, c1) = (b·u + e0 + Delta·m, a·u + e1) mod Q is
// a well-formed BFV ciphertext: u is ternary, |e0|, |e1| <= maxError, and m
// holds the selected sums of the differences of 2P committed states. Both
// components are folded into one identity with T = 2^128, which is checked at
// the challenge gamma:
//
//	CG = PG·u(gamma) + W(gamma) + K(gamma)·(gamma^n + 1)
//	W_i = e0_i + T·e1_i - Q·r0_i - Q·T·r1_i + Delta·m_i
//
// m: coefficient 0 is bit 14 of Sel; value j (0 patients, 1..18 sums) has four
// 12-bit limbs from 1+4j; bin k has two from 128+2k; the rest is zero. A profile has
// the limbs of its open cells from 77 on: see legacy_answer_rhythm.go. The circuits of
// System1 have 14 values, and no cells.
type legacyAnswerCircuit struct {
	Digest frontend.Variable   `gnark:",public"`
	CG     frontend.Variable   `gnark:",public"` // (c0 + T·c1)(gamma)
	PG     frontend.Variable   `gnark:",public"` // (cen(b) + T·cen(a))(gamma)
	Sel    frontend.Variable   `gnark:",public"`
	Com    []frontend.Variable `gnark:",public"` // start, end of each patient; unused: genesis

	U      []frontend.Variable // ternary, packed
	ULast  frontend.Variable
	E      []frontend.Variable // (e0 + maxError) + T·(e1 + maxError)
	R0, R1 []frontend.Variable // r + rangeR/2
	K      []frontend.Variable // any values
	St     [][]frontend.Variable
	VB, VN []frontend.Variable // limbs of the values from 1 on: byte, nibble
	HB, HN []frontend.Variable // limbs of the bins, or of the cells: the coefficients from limbsAt on
	P      []legacyPatient
	ME     []frontend.Variable // how often each pair of errors occurs
	MR     []frontend.Variable // each byte and each r
	MN     []frontend.Variable // each nibble
	Mask0  frontend.Variable
	Mask1  frontend.Variable

	rhythm  bool  `gnark:"-"`
	limbsAt int   `gnark:"-"`
	without group `gnark:"-"` // tests only
}

// legacyPatient holds the intermediate values of one patient as little-endian
// bytes.
type legacyPatient struct {
	Cnt []frontend.Variable // difference of element 8: six counts of 4 bytes
	Sum []frontend.Variable // difference of element 9: S1 5, S2 7, D2 7, H1 5, H2 7 bytes
	Div [2]legacyDivision   // (S1, S2) and (H1, H2)
	Rhy []frontend.Variable // difference of element 8 above the counts, see rhythmBytes
}

// legacyDivision shows x² = n·Quo + Rem with n = Rem + Slk + 1.
type legacyDivision struct{ Quo, Rem, Slk []frontend.Variable }

// Constraint groups of legacyAnswerCircuit, in addition to those of keyShareCircuit.
const (
	groupOpening    group = "state opening"
	groupDifference group = "state difference"
	groupDivision   group = "within-patient division"
	groupRemainder  group = "remainder below divisor"
	groupValues     group = "values"
	groupHistogram  group = "histogram"
	groupNibble     group = "nibbles"
	groupCells      group = "cells"
	groupOpen       group = "open limbs"
)

const (
	countSize = 24 // bytes of the counts
	sumSize   = 31 // bytes of the sums
)

func newLegacyAnswerCircuit(sh shape, patients int) *legacyAnswerCircuit {
	values, limbsAt := firstValues, binsAt
	if sh.countsRhythm() {
		values, limbsAt = numValues, cellsAt
	}
	c := &legacyAnswerCircuit{
		rhythm: sh.countsRhythm(), limbsAt: limbsAt,
		Com: blank(2 * patients),
		U:   blank(ternaryDigits.groups(sh.n - 1)), E: blank(sh.n), R0: blank(sh.n), R1: blank(sh.n), K: blank(sh.n - 1),
		St: make([][]frontend.Variable, 2*patients), P: make([]legacyPatient, patients),
		VB: blank(4 * (values - 1)), VN: blank(4 * (values - 1)), HB: blank(sh.k - limbsAt), HN: blank(sh.k - limbsAt),
		ME: blank((2*maxError + 1) * (2*maxError + 1)), MR: blank(rangeR), MN: blank(16),
	}
	for i := range c.St {
		c.St[i] = blank(stateElements)
	}
	for i := range c.P {
		c.P[i] = legacyPatient{Cnt: blank(countSize), Sum: blank(sumSize)}
		for d := range c.P[i].Div {
			c.P[i].Div[d] = legacyDivision{Quo: blank(7), Rem: blank(4), Slk: blank(4)}
		}
		if sh.countsRhythm() {
			c.P[i].Rhy = blank(rhythmBytes)
		}
	}
	return c
}

// bytes lists everything per patient that is looked up as bytes.
func (p legacyPatient) bytes() []frontend.Variable {
	out := concat(p.Cnt, p.Sum)
	for _, d := range p.Div {
		out = concat(out, d.Quo, d.Rem, d.Slk)
	}
	return concat(out, p.Rhy)
}

// Define implements frontend.Circuit.
func (c *legacyAnswerCircuit) Define(api frontend.API) error {
	var perPatient []frontend.Variable
	for _, p := range c.P {
		perPatient = append(perPatient, p.bytes()...)
	}
	list := concat(vars(c.Digest, c.Sel), c.Com, c.U, vars(c.ULast), c.E, c.R0, c.R1, c.K,
		c.VB, c.VN, c.HB, c.HN, perPatient, c.ME, c.MR, c.MN, vars(c.Mask0))
	gamma, err := commit(api, list...)
	if err != nil {
		return err
	}
	mu, err := ternaryDigits.weights(api, gamma, c.U)
	if err != nil {
		return err
	}
	x, err := commit(api, concat(vars(gamma, c.Mask1), mu)...)
	if err != nil {
		return err
	}
	square(api, c.Mask0, c.Mask1)
	c.lookups(api, x, concat(perPatient, c.tops(api)))
	if err := c.openings(api); err != nil {
		return err
	}
	sel := c.selection(api)
	patients := c.values(api, sel)
	if c.rhythm {
		c.binsOrCells(api, sel)
	} else {
		c.histogram(api, sel[15])
	}
	open := c.openLimbs(api, sel)
	m := func(i int) frontend.Variable { return c.message(api, i, sel[14], patients, open) }
	c.identity(api, gamma, x, mu, m)
	return nil
}

func (c *legacyAnswerCircuit) off(g group) bool { return c.without == g }

func (c *legacyAnswerCircuit) equal(api frontend.API, g group, a, b frontend.Variable) {
	if !c.off(g) {
		api.AssertIsEqual(a, b)
	}
}

// lookups range-checks all committed values (A6).
func (c *legacyAnswerCircuit) lookups(api frontend.API, x frontend.Variable, perPatient []frontend.Variable) {
	if !c.off(groupError) {
		table := make([]frontend.Variable, 0, len(c.ME))
		for e0 := range int64(2*maxError + 1) {
			for e1 := range int64(2*maxError + 1) {
				v := new(big.Int).Mul(foldT, big.NewInt(e1))
				table = append(table, v.Add(v, big.NewInt(e0)))
			}
		}
		lookup(api, x, table, c.ME, c.E)
	}
	if !c.off(groupQuotient) {
		lookup(api, x, upTo(rangeR), c.MR, concat(c.R0, c.R1, c.VB, c.HB, perPatient))
	}
	if !c.off(groupNibble) {
		lookup(api, x, upTo(16), c.MN, concat(c.VN, c.HN))
	}
}

// openings ties every state to its commitment (A1).
func (c *legacyAnswerCircuit) openings(api frontend.API) error {
	for i, st := range c.St {
		com, err := commitGadget(api, st, 0)
		if err != nil {
			return err
		}
		c.equal(api, groupOpening, c.Com[i], com)
	}
	return nil
}

// values adds the patients' differences and ties the selected sums to their
// limbs (A2, A3, A4). It returns the selected number of patients with beats.
func (c *legacyAnswerCircuit) values(api frontend.API, sel []frontend.Variable) frontend.Variable {
	perValue := make([][]frontend.Variable, 1+len(c.VB)/4)
	for p := range c.P {
		for j, v := range c.patient(api, p) {
			perValue[j] = append(perValue[j], v)
		}
	}
	if c.rhythm {
		fast, slow := c.pace(api)
		perValue[17], perValue[18] = vars(fast), vars(slow)
		c.cellTotals(api, sel, perValue)
	}
	for j := 1; j < len(perValue); j++ {
		limbs := make([]frontend.Variable, 4)
		for k := range limbs {
			limbs[k] = c.valueLimb(api, 4*(j-1)+k)
		}
		selected := sel[selBitOf(j)]
		c.equal(api, groupValues, api.Mul(selected, sumOf(api, perValue[j])), join(api, 12, limbs...))
	}
	return api.Mul(sel[0], sumOf(api, perValue[0]))
}

// patient returns the values of one patient's window.
func (c *legacyAnswerCircuit) patient(api frontend.API, i int) []frontend.Variable {
	p, start, end := c.P[i], c.St[2*i], c.St[2*i+1]
	rhythm := p.rhythm(api)
	counts := join(api, 8, p.Cnt...)
	if c.rhythm {
		counts = api.Add(counts, shifted(api, rhythm[0], analysableAt), shifted(api, rhythm[1], irregularAt), shifted(api, rhythm[2], pausesAt))
	}
	c.equal(api, groupDifference, api.Sub(end[8], start[8]), counts)
	c.equal(api, groupDifference, api.Sub(end[9], start[9]), join(api, 8, p.Sum...))
	count := func(k int) frontend.Variable { return join(api, 8, p.Cnt[4*k:4*k+4]...) }
	s1, s2, d2 := join(api, 8, p.Sum[:5]...), join(api, 8, p.Sum[5:12]...), join(api, 8, p.Sum[12:19]...)
	h1, h2 := join(api, 8, p.Sum[19:24]...), join(api, 8, p.Sum[24:]...)

	n := count(0)
	zero := api.IsZero(n)
	divisor := api.Add(n, zero)
	within := func(d legacyDivision, x, y frontend.Variable) frontend.Variable {
		quo, rem := join(api, 8, d.Quo...), join(api, 8, d.Rem...)
		c.equal(api, groupDivision, api.Mul(x, x), api.Add(api.Mul(divisor, quo), rem))
		c.equal(api, groupRemainder, divisor, api.Add(rem, join(api, 8, d.Slk...), 1))
		return api.Sub(y, quo)
	}
	return append([]frontend.Variable{
		api.Sub(1, zero), n, s1, s2, count(1), d2, count(2), count(3), h1, h2, count(4), count(5),
		within(p.Div[0], s1, s2), within(p.Div[1], h1, h2),
	}, rhythm...)
}

// histogram ties the selected bins to their limbs (A5).
func (c *legacyAnswerCircuit) histogram(api frontend.API, selected frontend.Variable) {
	for e := range NumBins / 8 {
		var diff []frontend.Variable
		for p := range c.P {
			diff = append(diff, api.Sub(c.St[2*p+1][e], c.St[2*p][e]))
		}
		bins := make([]frontend.Variable, 8)
		for k := range bins {
			i := 2 * (8*e + k)
			bins[k] = join(api, 12, c.binLimb(api, i), c.binLimb(api, i+1))
		}
		c.equal(api, groupHistogram, api.Mul(selected, sumOf(api, diff)), join(api, 31, bins...))
	}
}

func (c *legacyAnswerCircuit) valueLimb(api frontend.API, i int) frontend.Variable {
	return join(api, 8, c.VB[i], c.VN[i])
}

// binLimb returns limb i of the bins.
func (c *legacyAnswerCircuit) binLimb(api frontend.API, i int) frontend.Variable {
	return c.limb(api, binsAt+i)
}

// limb returns the value that coefficient i >= limbsAt has if it is selected.
func (c *legacyAnswerCircuit) limb(api frontend.API, i int) frontend.Variable {
	return join(api, 8, c.HB[i-c.limbsAt], c.HN[i-c.limbsAt])
}

// message returns coefficient i of the plaintext, which is zero beyond the
// decrypted coefficients.
func (c *legacyAnswerCircuit) message(api frontend.API, i int, first, patients frontend.Variable, open []frontend.Variable) frontend.Variable {
	switch {
	case i == 0:
		return first
	case i == 1:
		return patients
	case i >= 5 && i < 5+len(c.VB):
		return c.valueLimb(api, i-5)
	case i >= cellsAt && i < cellsAt+len(open):
		return api.Mul(open[i-cellsAt], c.limb(api, i))
	case i >= binsAt && i < binsAt+2*NumBins:
		return c.binLimb(api, i-binsAt)
	}
	return 0
}

// identity ties keys, ciphertext and message together (A7).
func (c *legacyAnswerCircuit) identity(api frontend.API, gamma, x frontend.Variable, mu []frontend.Variable, m func(i int) frontend.Variable) {
	t := newTernaryPart(api, gamma, len(c.U))
	u := t.evaluate(api, x, c.U, mu, c.ULast, c.off)
	shift := new(big.Int).Mul(offset(maxError, rangeR/2), new(big.Int).Add(foldT, big.NewInt(1)))
	w := make([]frontend.Variable, len(c.E))
	for i := range w {
		w[i] = api.Add(c.E[i], api.Mul(c.R0[i], negQ), api.Mul(c.R1[i], negQT), shift, api.Mul(m(i), deltaQ))
	}
	right := api.Add(api.Mul(c.PG, u), horner(api, w, gamma), api.Mul(horner(api, c.K, gamma), t.z))
	c.equal(api, groupIdentity, c.CG, right)
}
