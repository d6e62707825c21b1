package zk

import "github.com/consensys/gnark/frontend"

// keyShareCircuit shows b = e - a·s mod Q with s ternary and |e| <= maxError:
//
//	BG = -AG·s(gamma) + sum (e_i - Q·r_i)·gamma^i + K(gamma)·(gamma^n + 1)
type keyShareCircuit struct {
	Digest frontend.Variable `gnark:",public"`
	BG     frontend.Variable `gnark:",public"` // b(gamma)
	AG     frontend.Variable `gnark:",public"` // cen(a)(gamma)

	S     []frontend.Variable // ternary, packed
	SLast frontend.Variable   // the one coefficient that is left over
	E     []frontend.Variable // e + maxError
	R     []frontend.Variable // r + rangeR/2
	K     []frontend.Variable // any values: modulo X^n+1 they vanish
	ME    []frontend.Variable // how often each e occurs
	MR    []frontend.Variable // how often each r occurs
	Mask0 frontend.Variable
	Mask1 frontend.Variable

	without group `gnark:"-"` // tests only
}

// Groups of keyShareCircuit.
const (
	groupIdentity group = "identity"
	groupTernary  group = "ternary"
	groupLast     group = "last coefficient"
	groupError    group = "error range"
	groupQuotient group = "quotient range"
)

func newKeyShareCircuit(sh shape) *keyShareCircuit {
	return &keyShareCircuit{
		S: blank(ternaryDigits.groups(sh.n - 1)), E: blank(sh.n), R: blank(sh.n), K: blank(sh.n - 1),
		ME: blank(2*maxError + 1), MR: blank(rangeR),
	}
}

// Define implements frontend.Circuit.
func (c *keyShareCircuit) Define(api frontend.API) error {
	list := concat(vars(c.Digest), c.S, vars(c.SLast), c.E, c.R, c.K, c.ME, c.MR, vars(c.Mask0))
	gamma, err := commit(api, list...)
	if err != nil {
		return err
	}
	mu, err := ternaryDigits.weights(api, gamma, c.S)
	if err != nil {
		return err
	}
	x, err := commit(api, concat(vars(gamma, c.Mask1), mu)...)
	if err != nil {
		return err
	}
	square(api, c.Mask0, c.Mask1)
	off := func(g group) bool { return c.without == g }

	t := newTernaryPart(api, gamma, len(c.S))
	s := t.evaluate(api, x, c.S, mu, c.SLast, off)
	if !off(groupError) {
		lookup(api, x, upTo(len(c.ME)), c.ME, c.E)
	}
	if !off(groupQuotient) {
		lookup(api, x, upTo(len(c.MR)), c.MR, c.R)
	}
	if off(groupIdentity) {
		return nil
	}
	w := make([]frontend.Variable, len(c.E))
	for i := range w {
		w[i] = api.Add(c.E[i], api.Mul(c.R[i], negQ), offset(maxError, rangeR/2))
	}
	right := api.Sub(horner(api, w, gamma), api.Mul(c.AG, s))
	right = api.Add(right, api.Mul(horner(api, c.K, gamma), t.z))
	api.AssertIsEqual(c.BG, right)
	return nil
}

// ternaryPart holds powers of gamma that weighted lookups of n = 5·groups + 1
// ternary coefficients share.
type ternaryPart struct {
	low     []frontend.Variable // gamma^0 .. gamma^4
	strides []frontend.Variable // gamma^(5j)
	last    frontend.Variable   // gamma^(n-1)
	z       frontend.Variable   // gamma^n + 1
}

func newTernaryPart(api frontend.API, gamma frontend.Variable, groups int) ternaryPart {
	low := chain(api, gamma, ternaryDigits.group+1)
	strides := chain(api, low[ternaryDigits.group], groups+1)
	last := strides[groups]
	return ternaryPart{low[:ternaryDigits.group], strides[:groups], last, api.Add(api.Mul(last, gamma), 1)}
}

// evaluate constrains the packed coefficients and the last one to be ternary
// and returns the polynomial's value at gamma.
func (t ternaryPart) evaluate(api frontend.API, x frontend.Variable, packed, mu []frontend.Variable, last frontend.Variable, off func(group) bool) frontend.Variable {
	if !off(groupTernary) {
		ternaryDigits.table(api, x, packed, mu, t.strides)
	}
	if !off(groupLast) {
		api.AssertIsEqual(api.Mul(last, last, last), last)
	}
	return api.Add(ternaryDigits.evaluate(api, mu, t.low), api.Mul(last, t.last))
}
