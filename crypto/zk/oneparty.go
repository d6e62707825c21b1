package zk

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/pedersen"
	"github.com/consensys/gnark-crypto/utils"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint"

	"statnet/crypto/zk/msm"
)

// trapdoor holds the toxic waste of a trusted setup, which suffices to forge
// proofs.
type trapdoor struct {
	tau, alpha, beta, gamma, delta fr.Element
	base                           fr.Element // of the point G of all commitment keys
	sigma                          fr.Vector  // one for each commitment
}

// setup makes keys without Lagrange points by a single-party trusted setup: ePrint 2016/260, section 3.2, with the commitments of ePrint
// 2022/1072. The keys have the form and the distribution of gnark's, whose setup doubles 254 times for every point.
func setup(c *compiled) (KeyPair, error) {
	secret, err := newTrapdoor(c)
	if err != nil {
		return KeyPair{}, err
	}
	return keysFrom(c, secret)
}

// setupWithLagrange is like setup, and adds the points with which a prover checks its key.
func setupWithLagrange(c *compiled) (KeyPair, error) {
	secret, err := newTrapdoor(c)
	if err != nil {
		return KeyPair{}, err
	}
	return checkableKeysFrom(c, secret)
}

func checkableKeysFrom(c *compiled, secret *trapdoor) (KeyPair, error) {
	pair, err := keysFrom(c, secret)
	if err != nil {
		return KeyPair{}, err
	}
	_, _, generator, _ := bn254.Generators()
	pair.Lagrange = msm.Multiples(generator, lagrangeAt(&pair.Proving.Domain, secret.tau))
	return pair, nil
}

func newTrapdoor(c *compiled) (*trapdoor, error) {
	r := make(fr.Vector, 6+len(c.lists))
	if err := r.SetRandom(); err != nil {
		return nil, fmt.Errorf("read randomness: %w", err)
	}
	return &trapdoor{r[0], r[1], r[2], r[3], r[4], r[5], r[6:]}, nil
}

func keysFrom(c *compiled, secret *trapdoor) (KeyPair, error) {
	pk, vk := &groth16.ProvingKey{Domain: *fft.NewDomain(uint64(c.r1cs.GetNbConstraints()))}, new(groth16.VerifyingKey)
	var g1 multiples[bn254.G1Affine]
	var g2 multiples[bn254.G2Affine]

	u, v, k := c.evaluateWires(&pk.Domain, secret.tau)
	k.Add(k, scaled(u, secret.beta))
	k.Add(k, scaled(v, secret.alpha))
	u, pk.InfinityA, pk.NbInfinityA = dropZeros(u)
	v, pk.InfinityB, pk.NbInfinityB = dropZeros(v)
	g1.add(&pk.G1.A, u...)
	g1.add(&pk.G1.B, v...)
	g2.add(&pk.G2.B, v...)
	g1.add(&pk.G1.K, divided(pick(k, c.uncommittedWires()), secret.delta)...)
	g1.add(&pk.G1.Z, secret.quotientBasis(&pk.Domain)...)

	// The verifier multiplies the public inputs and the challenges itself, and adds the commitments.
	k = divided(k, secret.gamma)
	challenges := c.lists.CommitmentIndexes()
	g1.add(&vk.G1.K, slices.Concat(k[:1+c.public], pick(k, challenges))...)
	vk.PublicAndCommitmentCommitted = c.lists.GetPublicAndCommitmentCommitted(challenges, 1+c.public)
	pk.CommitmentKeys = make([]pedersen.ProvingKey, len(c.lists))
	for i, list := range c.lists {
		basis := pick(k, list.PrivateCommitted)
		g1.add(&pk.CommitmentKeys[i].Basis, basis...)
		g1.add(&pk.CommitmentKeys[i].BasisExpSigma, scaled(basis, secret.sigma[i])...)
	}

	var one []bn254.G1Affine
	var two, sigmas []bn254.G2Affine
	g1.add(&one, secret.alpha, secret.beta, secret.delta)
	g2.add(&two, secret.beta, secret.gamma, secret.delta, secret.base)
	g2.add(&sigmas, scaled(secret.sigma, *new(fr.Element).Neg(&secret.base))...)
	_, _, generator1, generator2 := bn254.Generators()
	g1.compute(generator1)
	g2.compute(generator2)
	pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta, pk.G2.Beta, pk.G2.Delta = one[0], one[1], one[2], two[0], two[2]
	vk.G1.Alpha, vk.G1.Beta, vk.G1.Delta, vk.G2.Beta, vk.G2.Gamma, vk.G2.Delta = one[0], one[1], one[2], two[0], two[1], two[2]
	for _, sigma := range sigmas {
		vk.CommitmentKeys = append(vk.CommitmentKeys, pedersen.VerifyingKey{G: two[3], GSigmaNeg: sigma})
	}
	return KeyPair{Proving: pk, Verifying: vk}, vk.Precompute()
}

// quotientBasis returns τ^i·(τ^n - 1)/δ for i < n-1, in bit-reversed order.
func (t *trapdoor) quotientBasis(d *fft.Domain) fr.Vector {
	basis := divided(scaled(fr.Vector(newPowers(t.tau, int(d.Cardinality))), vanishing(d, t.tau)), t.delta)
	utils.BitReverse(basis)
	return basis[:len(basis)-1]
}

// lagrangeAt evaluates the Lagrange basis of the domain at tau.
func lagrangeAt(d *fft.Domain, tau fr.Element) fr.Vector {
	lagrange := newPowers(tau, int(d.Cardinality))
	d.FFTInverse(lagrange, fft.DIF)
	utils.BitReverse(lagrange)
	return fr.Vector(lagrange)
}

// evaluateWires evaluates the three polynomials of every wire at tau.
func (c *compiled) evaluateWires(d *fft.Domain, tau fr.Element) (u, v, w fr.Vector) {
	lagrange := lagrangeAt(d, tau)
	sides := [3]fr.Vector{make(fr.Vector, c.wires()), make(fr.Vector, c.wires()), make(fr.Vector, c.wires())}
	for i, row := range c.r1cs.GetR1Cs() {
		for s, side := range []constraint.LinearExpression{row.L, row.R, row.O} {
			for _, t := range side {
				var term fr.Element
				term.Mul(&c.r1cs.Coefficients[t.CID], &lagrange[i])
				sides[s][t.VID].Add(&sides[s][t.VID], &term)
			}
		}
	}
	return sides[0], sides[1], sides[2]
}

// multiples collects the multiples of one generator that a key needs, so that they share one table and equal ones are
// computed once.
type multiples[P msm.Point] struct {
	distinct fr.Vector
	position map[fr.Element]int
	requests map[*[]P][]int
}

// add asks compute to set *to to these multiples.
func (m *multiples[P]) add(to *[]P, scalars ...fr.Element) {
	if m.position == nil {
		m.position, m.requests = map[fr.Element]int{}, map[*[]P][]int{}
	}
	for _, s := range scalars {
		at, ok := m.position[s]
		if !ok {
			at = len(m.distinct)
			m.position[s], m.distinct = at, append(m.distinct, s)
		}
		m.requests[to] = append(m.requests[to], at)
	}
}

func (m *multiples[P]) compute(generator P) {
	points := msm.Multiples(generator, m.distinct)
	for to, at := range m.requests {
		*to = pick(points, at)
	}
}

func scaled(v fr.Vector, by fr.Element) fr.Vector {
	out := make(fr.Vector, len(v))
	out.ScalarMul(v, &by)
	return out
}

func divided(v fr.Vector, by fr.Element) fr.Vector { return scaled(v, *by.Inverse(&by)) }

// dropZeros returns the values other than zero, and marks and counts the zeros.
func dropZeros(v fr.Vector) (rest fr.Vector, zero []bool, zeros uint64) {
	zero = make([]bool, len(v))
	for i := range v {
		zero[i] = v[i].IsZero()
	}
	rest = pick(v, unmarked(zero))
	return rest, zero, uint64(len(v) - len(rest))
}
