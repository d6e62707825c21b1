package ceremony

import (
	"math/big"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"

	"statnet/crypto/zk/msm"
	"statnet/test/level"
	"statnet/test/must"
)

// twoRounds has two commitments, as four of the five real circuits do.
type twoRounds struct {
	X, Z frontend.Variable
	Y    frontend.Variable `gnark:",public"`
}

func (c *twoRounds) Define(api frontend.API) error {
	first, err := api.(frontend.Committer).Commit(c.X, c.Y)
	if err != nil {
		return err
	}
	second, err := api.(frontend.Committer).Commit(first, c.Z)
	api.AssertIsEqual(api.Mul(api.Add(c.X, first), api.Sub(c.Z, second), c.X), c.Y)
	return err
}

// leastOrderPoint returns a point of the twist of order 10,069, the one that a random sum hides most often.
func leastOrderPoint(t *testing.T) g2 {
	times := func(p g2, n *big.Int) (out g2) { // the library's multiplication assumes G2
		var sum bn254.G2Jac
		sum.FromAffine(&g2{})
		for i := n.BitLen() - 1; i >= 0; i-- {
			if sum.DoubleAssign(); n.Bit(i) == 1 {
				sum.AddMixed(&p)
			}
		}
		return *out.FromJacobian(&sum)
	}
	n := new(big.Int).Lsh(fp.Modulus(), 1)
	n.Sub(n, fr.Modulus()).Mul(n, fr.Modulus()).Div(n, big.NewInt(10069))
	p := times(bn254.MapToCurve2(&generator2.X), n)
	if zero := times(p, big.NewInt(10069)); p.IsInfinity() || !zero.IsInfinity() {
		t.Fatal("the point has another order")
	}
	return p
}

// changeEveryPoint changes each point of a file in turn, in up to three ways, and expects check to fail each time.
// A quick run changes only the last point of each vector.
func changeEveryPoint(t *testing.T, name string, c content, check func() error) {
	must.OK(t, check())
	small, changes := leastOrderPoint(t), 0
	refused := func(group, vector, i int) {
		if changes++; check() == nil {
			t.Errorf("%s: accepted a change of point %d in vector %d of G%d", name, i, vector, group)
		}
	}
	for k, v := range c.ones {
		for i, was := range v {
			if level.Quick() && i < len(v)-1 {
				continue
			}
			for _, v[i] = range []g1{*new(g1).Add(&was, &generator1), {}} {
				if v[i] != was {
					refused(1, k, i)
				}
			}
			v[i] = was
		}
	}
	for k, v := range c.twos {
		for i, was := range v {
			if level.Quick() && i < len(v)-1 {
				continue
			}
			for _, v[i] = range []g2{*new(g2).Add(&was, &generator2), {}, *new(g2).Add(&was, &small)} {
				if v[i] != was {
					refused(2, k, i)
				}
			}
			v[i] = was
		}
	}
	t.Logf("%s: %d changes", name, changes)
}

func TestEveryPointIsChecked(t *testing.T) {
	ccs, err := frontend.Compile(ecc.BN254.ScalarField(), r1cs.NewBuilder, &twoRounds{})
	must.OK(t, err)
	x := circuit{"two", ccs.(*cs.R1CS)}
	n, challenge := int(x.domain()), Hash{1}

	first := randomUpdate(phase1Factors, Hash{})
	before, p := firstPowers(n, first), firstPowers(n, first)
	p.apply(randomUpdate(phase1Factors, challenge))
	changeEveryPoint(t, "phase 1", p.content(), func() error { return p.check(before, challenge) })

	w := x.newWires() // a copy, because evaluate shares points with p
	must.OK(t, w.content().decode(x.evaluate(p, p.inLagrangeBasis(x.domain())).content().encode()))
	changeEveryPoint(t, "wires", w.content(), func() error {
		equation := newWireCheck(p)
		if err := equation.add(x, w); err != nil || equation.holds() {
			return err
		}
		return ErrTranscript
	})

	weights, next := msm.RandomWeights(n+x.wireCount()), x.firstParameters(p, w)
	start := x.firstParameters(p, w).summarise(weights)
	next.apply(randomUpdate(x.secretCount(), challenge))
	changeEveryPoint(t, "phase 2", next.content(), func() error { return next.summarise(weights).check(start, challenge) })
}
