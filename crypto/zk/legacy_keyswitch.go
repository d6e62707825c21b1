package zk

import (
	"math/big"

	"github.com/consensys/gnark/frontend"
)

// legacyKeySwitchCircuit shows, for sigma the sum of at most four sub-keys with
// public sum B, and v ternary:
//
//	B = e - a·sigma, h1 = a_q·v + e'              mod Q, folded by T = 2^128
//	h0_i = (sigma·c1 + b_q·v)_i + E0_i            mod Q, i < k
//
// with |e| <= maxErrors, |e'| <= maxError, -2^72 <= E0 < 2^72. The coefficients
// of the second product from k on are unconstrained, since they are never
// decrypted.
type legacyKeySwitchCircuit struct {
	Digest frontend.Variable `gnark:",public"`
	BH     frontend.Variable `gnark:",public"` // (B + T·h1)(gamma)
	A      frontend.Variable `gnark:",public"` // cen(a)(gamma)
	P1     frontend.Variable `gnark:",public"` // T·cen(a_q)(gamma)
	H0     frontend.Variable `gnark:",public"` // h0(gamma), k coefficients
	CA     frontend.Variable `gnark:",public"` // cen(c1)(gamma)
	P0     frontend.Variable `gnark:",public"` // cen(b_q)(gamma)

	S      []frontend.Variable // sigma, packed
	V      []frontend.Variable // v, packed
	VLast  frontend.Variable
	EA, EB []frontend.Variable // e + maxErrors, e' + maxError
	RA, RB []frontend.Variable // r + rangeRS/2
	K1, K2 []frontend.Variable // any values
	Zf     []frontend.Variable // any values: coefficients k.. of the second product, negated
	RC     []frontend.Variable // quotients of the opened coefficients, two limbs each
	L      []frontend.Variable // E0 + 2^72, eight limbs
	Top    []frontend.Variable // and its highest bit
	MA     []frontend.Variable // how often each e, e', and number below 512 occurs
	MB     []frontend.Variable
	MR     []frontend.Variable
	Mask0  frontend.Variable
	Mask1  frontend.Variable

	without group `gnark:"-"` // tests only
}

// Constraint groups of legacyKeySwitchCircuit, in addition to those of the other
// circuits.
const (
	groupSigma  group = "sigma range"
	groupErrorB group = "second error range"
	groupTop    group = "smudging range"
	groupShare  group = "opened part"
)

func newLegacyKeySwitchCircuit(sh shape) *legacyKeySwitchCircuit {
	return &legacyKeySwitchCircuit{
		S: blank(sigmaDigits.groups(sh.n)), V: blank(ternaryDigits.groups(sh.n - 1)),
		EA: blank(sh.n), EB: blank(sh.n), RA: blank(sh.n), RB: blank(sh.n), K1: blank(sh.n - 1), K2: blank(sh.n - 1),
		Zf: blank(sh.n - sh.k), RC: blank(2 * sh.k), L: blank(smudgeLimbs * sh.k), Top: blank(sh.k),
		MA: blank(2*maxErrors + 1), MB: blank(2*maxError + 1), MR: blank(rangeRS),
	}
}

// Define implements frontend.Circuit.
func (c *legacyKeySwitchCircuit) Define(api frontend.API) error {
	list := concat(vars(c.Digest), c.S, c.V, vars(c.VLast), c.EA, c.EB, c.RA, c.RB, c.K1, c.K2, c.Zf, c.RC, c.L, c.Top,
		c.MA, c.MB, c.MR, vars(c.Mask0))
	gamma, err := commit(api, list...)
	if err != nil {
		return err
	}
	muS, err := sigmaDigits.weights(api, gamma, c.S)
	if err != nil {
		return err
	}
	muV, err := ternaryDigits.weights(api, gamma, c.V)
	if err != nil {
		return err
	}
	x, err := commit(api, concat(vars(gamma, c.Mask1), muS, muV)...)
	if err != nil {
		return err
	}
	square(api, c.Mask0, c.Mask1)
	c.lookups(api, x)

	t := newTernaryPart(api, gamma, len(c.V))
	v := t.evaluate(api, x, c.V, muV, c.VLast, c.off)
	if !c.off(groupSigma) {
		sigmaDigits.table(api, x, c.S, muS, chain(api, t.low[sigmaDigits.group], len(c.S)))
	}
	sigma := sigmaDigits.evaluate(api, muS, t.low)
	c.keys(api, gamma, sigma, v, t.z)
	c.share(api, gamma, sigma, v, t.z)
	return nil
}

func (c *legacyKeySwitchCircuit) off(g group) bool { return c.without == g }

// lookups bounds errors, quotients and limbs (S1).
func (c *legacyKeySwitchCircuit) lookups(api frontend.API, x frontend.Variable) {
	if !c.off(groupError) {
		lookup(api, x, upTo(len(c.MA)), c.MA, c.EA)
	}
	if !c.off(groupErrorB) {
		lookup(api, x, upTo(len(c.MB)), c.MB, c.EB)
	}
	if !c.off(groupQuotient) {
		lookup(api, x, upTo(rangeRS), c.MR, concat(c.RA, c.RB, c.RC, c.L))
	}
	if !c.off(groupTop) {
		for _, b := range c.Top {
			api.AssertIsBoolean(b)
		}
	}
}

// keys ties sigma to the public sub-keys and v to h1 (S2).
func (c *legacyKeySwitchCircuit) keys(api frontend.API, gamma, sigma, v, z frontend.Variable) {
	if c.off(groupIdentity) {
		return
	}
	shift := new(big.Int).Mul(offset(maxError, rangeRS/2), foldT)
	shift.Add(shift, offset(maxErrors, rangeRS/2))
	w := make([]frontend.Variable, len(c.EA))
	for i := range w {
		w[i] = api.Add(c.EA[i], api.Mul(c.EB[i], foldT), api.Mul(c.RA[i], negQ), api.Mul(c.RB[i], negQT), shift)
	}
	right := api.Add(api.Mul(c.P1, v), horner(api, w, gamma), api.Mul(horner(api, c.K1, gamma), z))
	api.AssertIsEqual(c.BH, api.Sub(right, api.Mul(c.A, sigma)))
}

// share ties the decrypted coefficients to the same sigma and v (S3). They form
// one polynomial with the unconstrained ones, so that gamma^k costs no
// constraint.
func (c *legacyKeySwitchCircuit) share(api frontend.API, gamma, sigma, v, z frontend.Variable) {
	if c.off(groupShare) {
		return
	}
	// -2^72 of E0, and +Q·2^17 of its quotient.
	shift := new(big.Int).Mul(modulusQ, pow2(2*smudgeLimbBits-1))
	shift.Sub(shift, pow2(smudgeBits))
	f := make([]frontend.Variable, len(c.Top), len(c.Top)+len(c.Zf))
	for i := range f {
		limbs := append(concat(c.L[smudgeLimbs*i:smudgeLimbs*(i+1)]), c.Top[i])
		f[i] = api.Add(join(api, smudgeLimbBits, limbs...), api.Mul(join(api, smudgeLimbBits, c.RC[2*i:2*i+2]...), negQ), shift)
	}
	f = append(f, c.Zf...)
	right := api.Add(api.Mul(c.CA, sigma), api.Mul(c.P0, v), horner(api, f, gamma), api.Mul(horner(api, c.K2, gamma), z))
	api.AssertIsEqual(c.H0, right)
}
