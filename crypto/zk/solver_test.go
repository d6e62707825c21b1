package zk

import (
	"math/big"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/backend/witness"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/constraint/solver"

	"statnet/test/must"
)

// challenges are derived by a verifier or chosen by a forger.
type challenges struct{ gamma, x fr.Element }

// someChallenges stand for those of a proof wherever no proof is made.
var someChallenges = challenges{fr.NewElement(1234567891011), fr.NewElement(987654321987654321)}

// hint gives the solver the challenges instead of a commitment's hash.
func (c challenges) hint(_ *big.Int, in, out []*big.Int) error {
	e := c.gamma
	if in[0].Sign() > 0 {
		e = c.x
	}
	e.BigInt(out[0])
	return nil
}

// solve returns the value of every wire by gnark's solver; an error means that some constraint
// does not hold. No keys are needed. More options may replace hints.
func solve(t testing.TB, c *compiled, in fr.Vector, ch challenges, opts ...solver.Option) (fr.Vector, error) {
	t.Helper()
	w, err := c.wrap(in)
	must.OK(t, err)
	base := []solver.Option{solver.OverrideHint(randomizeID, zeroHint), solver.OverrideHint(commitmentID, ch.hint)}
	s, err := c.r1cs.Solve(w, append(base, opts...)...)
	if err != nil {
		return nil, err
	}
	return s.(*cs.R1CSSolution).W, nil
}

// wrap gives the library a vector in its own type.
func (c *compiled) wrap(v fr.Vector) (witness.Witness, error) {
	w, err := witness.New(ecc.BN254.ScalarField())
	if err != nil {
		return nil, err
	}
	values := make(chan any, len(v))
	for i := range v {
		values <- v[i]
	}
	close(values)
	return w, w.Fill(c.public, c.secret, values)
}

// zeroHint gives the library's mask the value zero.
func zeroHint(_ *big.Int, _, out []*big.Int) error {
	for _, o := range out {
		o.SetUint64(0)
	}
	return nil
}

// inputs returns the inputs of an attempt, with the evaluations at gamma.
func inputs(t testing.TB, c *compiled, sh shape, st Statement, a *attempt, ch challenges) fr.Vector {
	t.Helper()
	public, err := st.bind(sh, hash256("toy", []byte(st.circuit())))
	must.OK(t, err)
	for i, m := range a.masks {
		*m = 1000 + i
	}
	in, err := c.witness(a.assigned, public(&ch.gamma))
	must.OK(t, err)
	return in
}

// wantSolved requires that every constraint of the statement's circuit holds.
func wantSolved(t testing.TB, sh shape, st Statement, a *attempt) {
	t.Helper()
	c := compiledOf(t, st.circuit(), sh)
	if _, err := solve(t, c, inputs(t, c, sh, st, a, someChallenges), someChallenges); err != nil {
		t.Errorf("%s: %v", st.circuit(), err)
	}
}
