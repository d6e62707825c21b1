package zk

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/frontend"
)

func (st KeySwitchStatement) legacyInputs(sh shape, digest fr.Element) publicInputs {
	return func(gamma *fr.Element) []fr.Element {
		in := make([]fr.Element, 7)
		in[0] = digest
		if gamma != nil {
			p, none := newPowers(*gamma, sh.n), Residues{}
			in[1] = p.at(st.B, st.H1, false)
			in[2] = p.at(st.A, none, true)
			in[3] = p.at(none, st.AQ, true)
			in[4] = p.at(st.H0, none, false)
			in[5] = p.at(st.C1, none, true)
			in[6] = p.at(st.BQ, none, true)
		}
		return in
	}
}

// legacyKeySwitchAttempt takes a statement and a witness that have passed their checks.
func legacyKeySwitchAttempt(sh shape, st KeySwitchStatement, w KeySwitchWitness) (*attempt, error) {
	r := st.legacyRemainders(w)
	if !errorsFit(r.ea, maxErrors) {
		return nil, fmt.Errorf("public parts are not those of the sub-keys: %w", ErrWitness)
	}
	if !errorsFit(r.eb, maxError) || !smudgingFits(r.opened) {
		return nil, fmt.Errorf("share is not that of sub-keys and mask: %w", ErrWitness)
	}
	if !quotientsFit(r.ea, rangeRS) || !quotientsFit(r.eb, rangeRS) || !quotientsFit(r.opened, 1<<(2*smudgeLimbBits)) {
		return nil, fmt.Errorf("share: %w", ErrReencrypt)
	}
	c := newLegacyKeySwitchCircuit(sh)
	c.assign(w, r)
	return c.attempt(), nil
}

// legacyShareRemainders holds the errors and quotients of a share, derived from the
// witness.
type legacyShareRemainders struct {
	ea, eb []remainder // of B and h1
	opened []remainder // of h0: E0 and its quotient
	rest   []fr.Element
	k1, k2 []fr.Element
}

func (st KeySwitchStatement) legacyRemainders(w KeySwitchWitness) (r legacyShareRemainders) {
	n, none := len(w.Sigma), Residues{}
	v := transformSmall(w.V)
	keys := make(spectrum, 2*n).addMul(transformRaw(fold(none, st.AQ, true)), v)
	keys.addMul(transformRaw(fold(st.A, none, true)), transformSmall(negated(w.Sigma)))
	share := make(spectrum, 2*n).addMul(transformRaw(fold(st.BQ, none, true)), v)
	share.addMul(transformRaw(fold(st.C1, none, true)), transformSmall(w.Sigma))

	reduced, k1 := keys.reduce()
	r.k1 = negate(k1)
	d := integers(fold(st.B, st.H1, false))
	r.ea, r.eb = make([]remainder, n), make([]remainder, n)
	for i := range d {
		d[i].Sub(&d[i], &reduced[i])
		r.ea[i], r.eb[i] = newRemainders(&d[i])
	}

	reduced, k2 := share.reduce()
	r.k2 = negate(k2)
	d = integers(fold(st.H0, none, false))
	r.opened = make([]remainder, len(d))
	for i := range d {
		d[i].Sub(&d[i], &reduced[i])
		r.opened[i], _ = newRemainders(&d[i])
	}
	r.rest = negate(reduced[len(d):])
	return r
}

// assign sets the secret inputs without checking their ranges.
func (c *legacyKeySwitchCircuit) assign(w KeySwitchWitness, r legacyShareRemainders) {
	n := len(w.V)
	ea, eb, ra, rb := make([]uint64, n), make([]uint64, n), make([]uint64, n), make([]uint64, n)
	for i := range n {
		ea[i], ra[i] = r.ea[i].e.lo+maxErrors, uint64(r.ea[i].r+rangeRS/2)
		eb[i], rb[i] = r.eb[i].e.lo+maxError, uint64(r.eb[i].r+rangeRS/2)
	}
	rc, limbs, top := openedLimbs(r.opened)
	assign(c.S, sigmaDigits.pack(w.Sigma))
	assign(c.V, ternaryDigits.pack(w.V[:n-1]))
	c.VLast = int(w.V[n-1])
	assign(c.EA, ea)
	assign(c.EB, eb)
	assign(c.RA, ra)
	assign(c.RB, rb)
	assign(c.K1, r.k1)
	assign(c.K2, r.k2)
	assign(c.Zf, r.rest)
	assign(c.RC, rc)
	assign(c.L, limbs)
	assign(c.Top, top)
	assign(c.MA, tally(len(c.MA), ea))
	assign(c.MB, tally(len(c.MB), eb))
	assign(c.MR, tally(len(c.MR), ra, rb, rc, limbs))
}

// openedLimbs cuts the quotients of the opened coefficients, plus 2^17, into two
// limbs each, and their smudging, plus 2^72, into eight and a bit.
func openedLimbs(opened []remainder) (rc, limbs, top []uint64) {
	const mask = 1<<smudgeLimbBits - 1
	for _, x := range opened {
		q := uint64(x.r + 1<<(2*smudgeLimbBits-1))
		rc = append(rc, q&mask, q>>smudgeLimbBits)
		e := x.e.add(int128{hi: 1 << (smudgeBits - 64)})
		for range smudgeLimbs {
			limbs = append(limbs, e.lo&mask)
			e = int128{e.hi >> smudgeLimbBits, e.lo>>smudgeLimbBits | uint64(e.hi)<<(64-smudgeLimbBits)}
		}
		top = append(top, e.lo)
	}
	return rc, limbs, top
}

func (c *legacyKeySwitchCircuit) attempt() *attempt {
	return &attempt{assigned: c, masks: []*frontend.Variable{&c.Mask0, &c.Mask1}}
}
