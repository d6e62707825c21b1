package ceremony

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/mpcsetup"
	"github.com/consensys/gnark/constraint"

	"statnet/crypto/zk/msm"
)

// parameters is the state of phase 2 for one circuit, with the proofs of the update that led to it. Its secrets are δ and
// then one σ for each commitment of the circuit. Each has a proof, a vector and a point of G2.
type parameters struct {
	proofs  []mpcsetup.UpdateProof
	delta   []g1   // δ alone
	vectors [][]g1 // the quotient's basis Z and the private wires, divided by δ; then each commitment's wires, times its σ
	secrets []g2
}

func (p *parameters) content() content {
	return content{p.proofs, append([][]g1{p.delta}, p.vectors...), [][]g2{p.secrets}}
}

func (c circuit) commitments() constraint.Groth16Commitments {
	return c.ccs.CommitmentInfo.(constraint.Groth16Commitments)
}

// partition returns the wires that the verifier supplies, which are the public inputs and the challenges, and the wires that
// are neither those nor in a commitment.
func (c circuit) partition() (public, private []int) {
	challenges, committed := c.commitments().CommitmentIndexes(), make([]bool, c.wireCount())
	for _, wire := range slices.Concat(c.commitments().GetPrivateCommitted()...) {
		committed[wire] = true
	}
	for wire := range committed {
		if wire < c.ccs.GetNbPublicVariables() || slices.Contains(challenges, wire) {
			public = append(public, wire)
		} else if !committed[wire] {
			private = append(private, wire)
		}
	}
	return public, private
}

// secretCount returns the number of secrets in phase 2.
func (c circuit) secretCount() int { return 1 + len(c.commitments()) }

func (c circuit) newParameters() *parameters {
	_, private := c.partition()
	p := &parameters{make([]mpcsetup.UpdateProof, c.secretCount()), make([]g1, 1), nil, make([]g2, c.secretCount())}
	p.vectors = append(p.vectors, make([]g1, int(c.domain())-1+len(private)))
	for _, list := range c.commitments().GetPrivateCommitted() {
		p.vectors = append(p.vectors, make([]g1, len(list)))
	}
	return p
}

// firstParameters returns the start of phase 2, in which every secret is 1. It costs one addition per point, which is less
// than a check would, so each node computes it for itself.
func (c circuit) firstParameters(p *powers, w *wires) *parameters {
	_, private := c.partition()
	first := &parameters{delta: []g1{generator1}, secrets: slices.Repeat([]g2{generator2}, c.secretCount())}
	first.vectors = append(first.vectors, append(p.quotientBasis(int(c.domain())), pick(w.k, private)...))
	for _, list := range c.commitments().GetPrivateCommitted() {
		first.vectors = append(first.vectors, pick(w.k, list))
	}
	return first
}

// quotientBasis returns τ^i·(τ^n - 1) for i < n-1, in bit-reversed order.
func (p *powers) quotientBasis(n int) []g1 {
	terms := make([]msm.Term, 0, 2*n)
	for i := range n - 1 {
		at := int32(bits.Reverse32(uint32(i)) >> (32 - bits.TrailingZeros(uint(n))))
		terms = append(terms, msm.Term{Sum: at, Point: int32(n + i)}, msm.Term{Sum: at, Point: int32(i), Negative: true})
	}
	return msm.Sums(p.tau[:2*n-1], terms, n-1)
}

// apply updates p in place. If the factors are secret, p must have passed check.
func (p *parameters) apply(u update) {
	msm.Scale(p.delta, u.factors[:1])
	msm.Scale(p.secrets, u.factors)
	for i, by := range u.factors {
		if i == 0 {
			by.Inverse(&by)
		}
		scaleAll(p.vectors[i], by)
	}
	p.proofs = u.proofs
}

// scaleAll multiplies all points by one scalar, and equal points once.
func scaleAll(points []g1, by fr.Element) {
	position, at := make(map[g1]int, len(points)), make([]int, len(points))
	distinct := make([]g1, 0, len(points))
	for i, p := range points {
		j, ok := position[p]
		if !ok {
			j = len(distinct)
			position[p], distinct = j, append(distinct, p)
		}
		at[i] = j
	}
	msm.Scale(distinct, slices.Repeat([]fr.Element{by}, len(distinct)))
	for i, j := range at {
		points[i] = distinct[j]
	}
}

// summary stands for parameters in a check: each vector is replaced by its sum under random weights. All files of a circuit
// are summed under the same weights, so that one sum serves the check of its own file and that of the next.
type summary struct {
	proofs  []mpcsetup.UpdateProof
	delta   g1
	sums    []g1
	secrets []g2
}

func (p *parameters) summarise(weights fr.Vector) summary {
	s := summary{proofs: p.proofs, delta: p.delta[0], secrets: p.secrets}
	for _, v := range p.vectors {
		s.sums = append(s.sums, combine(v, weights))
	}
	return s
}

// check verifies that s is an update of before by factors that its author knows.
func (s summary) check(before summary, challenge Hash) error {
	if !all([][]g2{s.secrets}, (*g2).IsInSubGroup) {
		return errSubgroup
	}
	for i := range s.proofs {
		secret := multiplied(before.secrets[i], s.secrets[i])
		name, changes := "σ", []mpcsetup.ValueUpdate{secret, multiplied(before.sums[i], s.sums[i])}
		if i == 0 { // δ divides its vector
			name, changes = "δ", []mpcsetup.ValueUpdate{secret, multiplied(before.delta, s.delta), multiplied(s.sums[i], before.sums[i])}
		}
		if err := s.proofs[i].Verify(challenge[:], byte(i), changes...); err != nil {
			return fmt.Errorf("update of %s: %w", name, err)
		}
	}
	return nil
}
