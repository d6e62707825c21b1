package zk

// A subverted proving key can pass the self-test and fail for chosen witnesses. Whether a proof appears then tells the
// key's author one bit about the witness. The checks in this file reject such keys.

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint"

	"statnet/crypto/zk/msm"
)

var errSelective = fmt.Errorf("the proving key would fail for some witnesses: %w", ErrKeys)

// checkKey checks the key from which p was made. lagrange is nil if the manifest lists no such points; the
// verification equation is then left to the self-test.
func (p *proving) checkKey(pk *groth16.ProvingKey, vk *groth16.VerifyingKey, lagrange []bn254.G1Affine) error {
	if !inGroups(pk) {
		return fmt.Errorf("a point of the proving key is not in its group: %w", ErrKeys)
	}
	if !p.fits(vk) || !p.compiled.masksReachA(pk) {
		return errSelective
	}
	s, err := p.compiled.randomWires(int(p.domain.Cardinality))
	if err != nil {
		return err
	}
	commitments := make([]bn254.G1Affine, len(p.commitments))
	for i, key := range p.commitments {
		values := pick(s.wires, p.compiled.lists[i].PrivateCommitted)
		commitments[i] = key.basis.MultiExp(values)
		if vk.CommitmentKeys[i].Verify(commitments[i], key.knowledge.MultiExp(values)) != nil {
			return errSelective
		}
	}
	if lagrange == nil {
		return nil
	}
	return p.checkComplete(vk, lagrange, s, commitments)
}

// inGroups reports whether every point of pk is in G1 or G2. G1 is the whole curve.
func inGroups(pk *groth16.ProvingKey) bool {
	inG1 := [][]bn254.G1Affine{{pk.G1.Alpha, pk.G1.Beta, pk.G1.Delta}, pk.G1.A, pk.G1.B, pk.G1.K, pk.G1.Z}
	for _, key := range pk.CommitmentKeys {
		inG1 = append(inG1, key.Basis, key.BasisExpSigma)
	}
	for _, points := range inG1 {
		if slices.ContainsFunc(points, func(p bn254.G1Affine) bool { return !p.IsOnCurve() }) {
			return false
		}
	}
	return pk.G2.Beta.IsInSubGroup() && pk.G2.Delta.IsInSubGroup() && msm.InSubgroup(pk.G2.B)
}

// fits reports whether prover and verifier agree on δ, with which proofs are blinded, and on what the challenges hash.
func (p *proving) fits(vk *groth16.VerifyingKey) bool {
	c := p.compiled
	hashed := c.lists.GetPublicAndCommitmentCommitted(c.lists.CommitmentIndexes(), 1+c.public)
	return p.delta == vk.G2.Delta && slices.EqualFunc(hashed, vk.PublicAndCommitmentCommitted, slices.Equal)
}

// masksReachA reports whether a proof's A depends on every mask. Blinding cannot move A away from infinity, where
// decodeProof refuses it, so the witness alone must not determine A.
func (c *compiled) masksReachA(pk *groth16.ProvingKey) bool {
	reached := 0
	for i, wire := range unmarked(pk.InfinityA) {
		if c.isMask(wire) && !pk.G1.A[i].IsInfinity() {
			reached++
		}
	}
	return reached == len(c.lists)
}

// randomWires draws every wire but the constant 1, and evaluates the constraints, which these wires do not satisfy.
func (c *compiled) randomWires(size int) (*solution, error) {
	s := &solution{make(fr.Vector, c.wires()), make(fr.Vector, size), make(fr.Vector, size), make(fr.Vector, size)}
	if err := s.wires.SetRandom(); err != nil {
		return nil, fmt.Errorf("read randomness: %w", err)
	}
	s.wires[0].SetOne()
	sides := [3]fr.Vector{s.a, s.b, s.c}
	rows := c.r1cs.GetR1CIterator()
	for i, row := 0, rows.Next(); row != nil; i, row = i+1, rows.Next() {
		for side, terms := range [3]constraint.LinearExpression{row.L, row.R, row.O} {
			for _, t := range terms {
				var term fr.Element
				term.Mul(&c.r1cs.Coefficients[t.CID], &s.wires[t.VID])
				sides[side][i].Add(&sides[side][i], &term)
			}
		}
	}
	return s, nil
}

// checkComplete rejects a key under which some valid witness would fail the verification equation. It proves the random
// wires in s, and corrects the equation by the amount that each constraint is violated, times that constraint's point in
// lagrange. Both sides are polynomials of degree two in the wires, so they agree everywhere if they agree here, except
// with probability 2^-252. For a valid witness the correction is zero, so the points in lagrange need no trust.
//
// All points must be in their groups. checkComplete overwrites the rows of s.
func (p *proving) checkComplete(vk *groth16.VerifyingKey, lagrange []bn254.G1Affine, s *solution, commitments []bn254.G1Affine) error {
	violation := slices.Clone(s.c)
	s.c.Mul(s.a, s.b)
	violation.Sub(s.c, violation)

	var correction, public bn254.G1Affine
	if _, err := correction.MultiExp(lagrange, violation, ecc.MultiExpConfig{}); err != nil {
		return fmt.Errorf("%d Lagrange points, want %d: %w", len(lagrange), len(violation), ErrKeys)
	}
	inputs := slices.Concat(s.wires[:1+p.compiled.public], pick(s.wires, p.compiled.lists.CommitmentIndexes()))
	if _, err := public.MultiExp(vk.G1.K, inputs, ecc.MultiExpConfig{}); err != nil {
		return fmt.Errorf("the verifying key has %d points, want %d: %w", len(vk.G1.K), len(inputs), ErrKeys)
	}
	for i := range commitments {
		public.Add(&public, &commitments[i])
	}
	proof, err := p.unblindedProof(s, commitments)
	if err != nil {
		return err
	}
	_, _, _, generator := bn254.Generators()
	ok, err := bn254.PairingCheck(
		[]bn254.G1Affine{*proof.Ar.Neg(&proof.Ar), vk.G1.Alpha, public, proof.Krs, correction},
		[]bn254.G2Affine{proof.Bs, vk.G2.Beta, vk.G2.Gamma, vk.G2.Delta, generator})
	if err != nil || !ok {
		return errSelective
	}
	return nil
}
