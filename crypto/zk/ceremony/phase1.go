package ceremony

import (
	"errors"
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"

	"statnet/crypto/zk/msm"
)

// The factors of an update to phase 1.
const (
	factorTau = iota
	factorAlpha
	factorBeta
	phase1Factors
)

// powers is the state of phase 1 for a domain of n points, with the proofs of the update that led to it.
type powers struct {
	proofs      []mpcsetup.UpdateProof
	tau         []g1 // τ^i for i < 2n-1
	alpha, beta []g1 // α·τ^i and β·τ^i for i < n
	tau2        []g2 // τ^i for i < n
	beta2       []g2 // β alone
}

func newPowers(n int) *powers {
	return &powers{make([]mpcsetup.UpdateProof, phase1Factors), make([]g1, 2*n-1), make([]g1, n), make([]g1, n), make([]g2, n), make([]g2, 1)}
}

func (p *powers) content() content {
	return content{p.proofs, [][]g1{p.tau, p.alpha, p.beta}, [][]g2{p.tau2, p.beta2}}
}

// firstPowers returns the result of the first update, which consists of multiples of the generators.
func firstPowers(n int, u update) *powers {
	tau, alpha, beta := u.geometric(n)
	ones := msm.Multiples(generator1, slices.Concat(tau, alpha, beta)) // they share one table
	return &powers{u.proofs, ones[:len(tau)], ones[len(tau):][:n], ones[len(tau)+n:], msm.Multiples(generator2, tau[:n]), msm.Multiples(generator2, beta[:1])}
}

// apply updates p in place. If the factors are secret, p must have passed check: multiples of a point outside G2 would
// reveal part of them.
func (p *powers) apply(u update) {
	n := len(p.tau2)
	tau, alpha, beta := u.geometric(n)
	msm.Scale(p.tau, tau)
	msm.Scale(p.alpha, alpha)
	msm.Scale(p.beta, beta)
	msm.Scale(p.tau2, tau[:n])
	msm.Scale(p.beta2, beta[:1])
	p.proofs = u.proofs
}

// geometric returns the scalars by which u multiplies the three vectors of G1.
func (u update) geometric(n int) (tau, alpha, beta fr.Vector) {
	tau, alpha, beta = make(fr.Vector, 2*n-1), make(fr.Vector, n), make(fr.Vector, n)
	tau[0].SetOne()
	for i := 1; i < len(tau); i++ {
		tau[i].Mul(&tau[i-1], &u.factors[factorTau])
	}
	alpha.ScalarMul(tau[:n], &u.factors[factorAlpha])
	beta.ScalarMul(tau[:n], &u.factors[factorBeta])
	return tau, alpha, beta
}

// check verifies that p is an update of before, which is nil for the first, by factors that its author knows.
func (p *powers) check(before *powers, challenge Hash) error {
	sum, weights, ok := msm.RandomSumInG2(p.tau2)
	if !ok || !p.beta2[0].IsInSubGroup() {
		return errSubgroup
	}
	if before == nil {
		ones := []g1{generator1, generator1}
		before = &powers{tau: ones, alpha: ones, beta: ones, beta2: []g2{generator2}}
	}
	for i, changes := range [phase1Factors][]mpcsetup.ValueUpdate{
		factorTau:   {multiplied(before.tau[1], p.tau[1])},
		factorAlpha: {multiplied(before.alpha[0], p.alpha[0])},
		factorBeta:  {multiplied(before.beta[0], p.beta[0]), multiplied(before.beta2[0], p.beta2[0])},
	} {
		if err := p.proofs[i].Verify(challenge[:], byte(i), changes...); err != nil {
			return fmt.Errorf("update of %s: %w", [...]string{"τ", "α", "β"}[i], err)
		}
	}

	// Each of these runs v must satisfy v[i] = t[i]·v[0], where t holds the logarithms of tau2. The first run, which starts at
	// the generator, equates t with the logarithms of tau, and the second then gives t[i+1] = τ·t[i].
	if p.tau[0] != generator1 {
		return errors.New("the powers of τ do not start at the generator")
	}
	for _, v := range [][]g1{p.tau, p.tau[1:], p.tau[len(weights)-1:], p.alpha, p.beta} {
		if !sameRatio(v[0], combine(v[:len(weights)], weights), generator2, sum) {
			return errors.New("the points are not successive powers of one τ")
		}
	}
	return nil
}
