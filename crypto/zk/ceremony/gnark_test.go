package ceremony

import (
	"crypto/sha256"
	"io"
	"math/big"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	updates "github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"
	"github.com/consensys/gnark-crypto/utils"
	"github.com/consensys/gnark/backend/groth16/bn254/mpcsetup"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"

	"statnet/crypto/zk/msm"
	"statnet/test/level"
	"statnet/test/must"
)

// mixed has what the real circuits have: two commitments, a committed public input, wires that share their points, and
// coefficients of every size and sign.
type mixed struct {
	X [6]frontend.Variable
	Y frontend.Variable `gnark:",public"`
}

func (c *mixed) Define(api frontend.API) error {
	first, err := api.(frontend.Committer).Commit(c.X[0], c.X[1], c.X[2], c.Y)
	if err != nil {
		return err
	}
	y := api.Mul(api.Add(c.X[1], c.X[2], c.X[4], c.X[5]), first)
	second, err := api.(frontend.Committer).Commit(y, c.X[3], first)
	if err != nil {
		return err
	}
	for _, bits := range []uint{0, 1, 2, 30, 64, 100, 127, 128, 200, 250} {
		k := new(big.Int).Lsh(big.NewInt(1), bits)
		y = api.Mul(api.Sub(y, api.Mul(c.X[0], k)), api.Add(second, api.Mul(y, k), api.Neg(c.X[3]), 7))
	}
	api.AssertIsEqual(y, c.Y)
	return nil
}

// gnarksUpdate returns the update that gnark's Seal is about to apply to a phase.
func gnarksUpdate(t *testing.T, phase io.WriterTo, label string, n int) update {
	b, err := encode(phase)
	must.OK(t, err)
	hash := sha256.Sum256(b)
	return newUpdate(updates.BeaconContributions(hash[:], []byte("Groth16 MPC Setup - "+label), nil, n), Hash{})
}

func serialised(t *testing.T, v io.WriterTo) []byte {
	b, err := encode(v)
	must.OK(t, err)
	return b
}

// TestStepsGiveGnarksPoints applies the same factors with both, in a phase 1 that is larger than the circuit's domain.
func TestStepsGiveGnarksPoints(t *testing.T) {
	level.SkipIfQuick(t)
	ccs, err := frontend.Compile(ecc.BN254.ScalarField(), r1cs.NewBuilder, &mixed{})
	must.OK(t, err)
	c := circuit{"mixed", ccs.(*cs.R1CS)}
	n := c.domain()

	theirs := mpcsetup.NewPhase1(2 * n)
	first := gnarksUpdate(t, theirs, "Phase 1", phase1Factors)
	p, commons := firstPowers(2*int(n), first), theirs.Seal(nil)
	compare := func(step string) {
		if !slices.Equal(p.tau, commons.G1.Tau) || !slices.Equal(p.alpha, commons.G1.AlphaTau) || !slices.Equal(p.beta, commons.G1.BetaTau) ||
			!slices.Equal(p.tau2, commons.G2.Tau) || p.beta2[0] != commons.G2.Beta {
			t.Fatalf("the powers differ after the %s update", step)
		}
	}
	compare("first")
	second := gnarksUpdate(t, theirs, "Phase 1", phase1Factors)
	p.apply(second)
	commons = theirs.Seal(nil)
	compare("second")

	var start mpcsetup.Phase2
	own := truncate(&commons, n)
	evaluations := start.Initialize(c.ccs, own)
	w := c.evaluate(p, p.inLagrangeBasis(n))
	equation := newWireCheck(p)
	must.OK(t, equation.add(c, w))
	must.Equal(t, equation.holds(), true)
	parameters := c.firstParameters(p, w)
	must.Equal(t, len(parameters.secrets), 3)
	parameters.apply(gnarksUpdate(t, &start, "Phase2", 3))
	must.Equal(t, parameters.content().size(), c.newParameters().content().size())
	got, err := c.assemble(w, parameters)
	must.OK(t, err)
	pk, vk := start.Seal(own, &evaluations, nil)
	must.Equal(t, serialised(t, got.Proving), serialised(t, pk))
	must.Equal(t, serialised(t, got.Verifying), serialised(t, vk))

	both := update{factors: make(fr.Vector, phase1Factors)}
	both.factors.Mul(first.factors, second.factors)
	lagrange, _, _ := both.geometric(int(n))
	fft.NewDomain(n).FFTInverse(lagrange[:n], fft.DIF)
	utils.BitReverse(lagrange[:n])
	must.Equal(t, slices.Equal(got.Lagrange, msm.Multiples(generator1, lagrange[:n])), true)
}
