package zk

import (
	"math/big"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint/solver"
	"github.com/consensys/gnark/frontend"
)

// cheat breaks one rule and makes everything else fit, by the same arithmetic
// that an honest prover uses.
type cheat struct {
	name string
	c    Circuit
	// stops is the group of constraints that refuses it: without that group the
	// cheat must pass, or it does not show what it claims.
	stops group
	make  func(t testing.TB) forgery
}

// forgery is the statement and assignment that a cheat produces.
type forgery struct {
	st   Statement
	a    *attempt
	bend *bent // weights that the prover would choose, if any
}

// bent tells by how much the value of a packed polynomial must be off.
type bent struct {
	d   digits
	gap fr.Element // wanted f(gamma) - that of the packed digits
}

// weights replaces the honest weights: with x unknown MU_0 alone makes f(gamma)
// right and the table wrong; with x known two weights satisfy both.
func (b *bent) weights(gamma fr.Element, x *fr.Element) solver.Option {
	top := fr.NewElement(uint64(b.d.size() - 1))
	var scale, p, alpha, beta fr.Element
	p.SetOne()
	for range b.d.group {
		scale.Add(&scale, &p)
		p.Mul(&p, &gamma)
	}
	c := fr.NewElement(uint64(b.d.base / 2))
	scale.Mul(&scale, &c) // f changes by scale·(beta - alpha)
	alpha.Div(&b.gap, &scale)
	alpha.Neg(&alpha)
	if x != nil { // alpha/x + beta/(x-top) = 0
		var y, den fr.Element
		y.Sub(x, &top)
		den.Add(x, &y)
		alpha.Mul(&alpha, x).Div(&alpha, &den)
		beta.Mul(&alpha, &y).Div(&beta, x)
		beta.Neg(&beta)
	}
	return solver.OverrideHint(weightsID, func(m *big.Int, in, out []*big.Int) error {
		if err := computeWeights(m, in, out); err != nil || len(out) != b.d.size() {
			return err
		}
		for at, v := range map[int]fr.Element{0: alpha, len(out) - 1: beta} {
			var e fr.Element
			e.SetBigInt(out[at])
			e.Add(&e, &v)
			e.BigInt(out[at])
		}
		return nil
	})
}

// shift adds d to an assigned input.
func shift(v *frontend.Variable, d fr.Element) {
	var e fr.Element
	if _, err := e.SetInterface(*v); err != nil {
		panic(err)
	}
	*v = *e.Add(&e, &d)
}

func shiftInt(v *frontend.Variable, d int64) { shift(v, *new(fr.Element).SetInt64(d)) }

// minusOneOverQ is the quotient, as a field element, that hides a difference of
// one: without its range anything can be divided by Q.
func minusOneOverQ() (e fr.Element) {
	e.SetBigInt(modulusQ)
	e.Inverse(&e)
	return *e.Neg(&e)
}

func plusOne(r Residues) Residues {
	return r.add(Residues{append([]uint64{1}, make([]uint64, len(r.Q0)-1)...), append([]uint64{1}, make([]uint64, len(r.Q1)-1)...)})
}

// limbAt is the first coefficient of value j.
func limbAt(j int) int { return firstValueAt + valueLimbs*j }

// someProfile opens its second cell, in which the sampler has everything.
const someProfile = 1 | selFirstPart | selCellRhythm | 2<<selCells

func keyShareCheat(before func(w *KeyShareWitness), after func(st *KeyShareStatement, c *keyShareCircuit)) func(t testing.TB) forgery {
	return func(t testing.TB) forgery {
		st, w := newSampler(toyShape, 23).keyShare()
		if before != nil {
			before(&w)
		}
		st.B = mulAdd(st.A, negated(w.S), widen(w.E))
		left, k := st.remainders(w.S)
		f := forgery{}
		if w.S[0] > 1 { // packed as 1, the rest in the weights
			f.bend = &bent{ternaryDigits, *new(fr.Element).SetInt64(int64(w.S[0]) - 1)}
			w.S[0] = 1
		}
		c := newKeyShareCircuit(toyShape)
		c.assign(w.S, left, k)
		if after != nil {
			after(&st, c)
		}
		f.st, f.a = st, c.attempt()
		return f
	}
}

var keyShareCheats = []cheat{
	{"tampered b", KeyShare, groupIdentity, keyShareCheat(nil, func(st *KeyShareStatement, _ *keyShareCircuit) { st.B = plusOne(st.B) })},
	{"tampered b, hidden in a quotient", KeyShare, groupQuotient, keyShareCheat(nil, func(st *KeyShareStatement, c *keyShareCircuit) {
		st.B = plusOne(st.B)
		shift(&c.R[0], minusOneOverQ())
	})},
	{"s_0 = 2", KeyShare, groupTernary, keyShareCheat(func(w *KeyShareWitness) { w.S[0] = 2 }, nil)},
	{"s_last = -2", KeyShare, groupLast, keyShareCheat(func(w *KeyShareWitness) { w.S[len(w.S)-1] = -2 }, nil)},
	{"e = 22", KeyShare, groupError, keyShareCheat(func(w *KeyShareWitness) { w.E[7] = maxError + 1 }, nil)},
}
