package zk

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/fft"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"

	"statnet/crypto/zk/msm"
)

// proving is a circuit with its proving key, rearranged for the prover. Read-only.
type proving struct {
	compiled *compiled
	domain   fft.Domain
	divider  divider

	alpha       bn254.G1Affine
	beta, delta bn254.G2Affine

	a, c                   *msm.Basis[bn254.G1Affine] // c has the points of its wires, then those of the quotient
	b                      *msm.Basis[bn254.G2Affine]
	aWires, bWires, cWires []int

	commitments []commitmentKey
}

// commitmentKey makes the Pedersen commitment to one list of wires, and the proof that its opening is known.
type commitmentKey struct {
	basis, knowledge *msm.Basis[bn254.G1Affine]
}

// newProving copies what it needs from pk. It returns [ErrKeys] if the key does
// not match the circuit's size or if a commitment would not be hiding.
// checkKey compares it with the verifying key.
func newProving(c *compiled, pk *groth16.ProvingKey) (*proving, error) {
	if err := checkCommitmentKeys(c, pk); err != nil {
		return nil, err
	}
	p := &proving{
		compiled: c, domain: pk.Domain, alpha: pk.G1.Alpha, beta: pk.G2.Beta, delta: pk.G2.Delta,
		aWires: unmarked(pk.InfinityA), bWires: unmarked(pk.InfinityB), cWires: c.uncommittedWires(),
	}
	if len(pk.InfinityA) != c.wires() || len(pk.InfinityB) != c.wires() ||
		len(pk.G1.A) != len(p.aWires) || len(pk.G2.B) != len(p.bWires) || len(pk.G1.K) != len(p.cWires) {
		return nil, fmt.Errorf("the key does not have the points of %d wires: %w", c.wires(), ErrKeys)
	}
	if size := ecc.NextPowerOfTwo(uint64(c.r1cs.GetNbConstraints())); pk.Domain.Cardinality != size || uint64(len(pk.G1.Z)) != size-1 {
		return nil, fmt.Errorf("the key does not have the points of %d constraints: %w", c.r1cs.GetNbConstraints(), ErrKeys)
	}
	p.divider = newDivider(&p.domain)
	p.a, p.b, p.c = msm.NewBasis(pk.G1.A), msm.NewBasis(pk.G2.B), msm.NewBasis(slices.Concat(pk.G1.K, pk.G1.Z))
	for _, key := range pk.CommitmentKeys {
		p.commitments = append(p.commitments, commitmentKey{msm.NewBasis(key.Basis), msm.NewBasis(key.BasisExpSigma)})
	}
	return p, nil
}

// checkCommitmentKeys rejects keys of the wrong size, and keys that would not
// be hiding because a mask's basis point is the point at infinity.
func checkCommitmentKeys(c *compiled, pk *groth16.ProvingKey) error {
	if randomizeID == 0 {
		return fmt.Errorf("the library has no hint %s: %w", randomizeName, ErrKeys)
	}
	if len(pk.CommitmentKeys) != len(c.lists) {
		return fmt.Errorf("%d commitment keys, want %d: %w", len(pk.CommitmentKeys), len(c.lists), ErrKeys)
	}
	for i, list := range c.lists {
		key, want := pk.CommitmentKeys[i], len(list.PrivateCommitted)
		if len(key.Basis) != want || len(key.BasisExpSigma) != want {
			return fmt.Errorf("commitment key %d has %d and %d points, want %d: %w", i, len(key.Basis), len(key.BasisExpSigma), want, ErrKeys)
		}
		for j, wire := range list.PrivateCommitted {
			if c.isMask(wire) && key.Basis[j].IsInfinity() {
				return fmt.Errorf("commitment %d has a mask that hides nothing: %w", i, ErrKeys)
			}
		}
	}
	return nil
}

// unmarked returns the indices at which marked is false.
func unmarked(marked []bool) (indices []int) {
	for i, m := range marked {
		if !m {
			indices = append(indices, i)
		}
	}
	return indices
}
