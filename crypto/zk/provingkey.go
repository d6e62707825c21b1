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

// newProving keeps nothing of pk. It refuses with ErrKeys a key that has not the circuit's size, or under which a
// commitment would not hide. Whether the key belongs to the verifying key shows when a proof is verified.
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
	p.a, p.b, p.c = msm.NewBasis(pk.G1.A), msm.NewBasis(pk.G2.B), msm.NewBasis(slices.Concat(pk.G1.K, pk.G1.Z))
	for _, key := range pk.CommitmentKeys {
		p.commitments = append(p.commitments, commitmentKey{msm.NewBasis(key.Basis), msm.NewBasis(key.BasisExpSigma)})
	}
	return p, nil
}

// checkCommitmentKeys refuses keys of the wrong size, and keys that would not hide: a mask whose basis point is the
// neutral element masks nothing.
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
