package zk

import (
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
)

// Verify checks that p is a valid proof of st. Each statement type documents
// the fields that the caller must take from the ledger.
func (k *Keys) Verify(st Statement, p Proof) error {
	pr, err := k.prepare(st, p)
	if err != nil {
		return err
	}
	return pr.verify()
}

// prepared is a decoded proof with the public inputs that the verifier derived
// itself. Only the pairing check remains.
type prepared struct {
	key    *verifying
	proof  *groth16.Proof
	public []fr.Element
}

// prepare runs the out-of-circuit checks on the statement, decodes the proof,
// and derives the evaluations at gamma from the statement.
func (k *Keys) prepare(st Statement, b Proof) (*prepared, error) {
	if st == nil {
		return nil, fmt.Errorf("verify proof: nil statement: %w", ErrStatement)
	}
	c := st.circuit()
	ck := k.circuits[c]
	if ck == nil {
		return nil, fmt.Errorf("verify %s: no key: %w", c, ErrKeys)
	}
	proof, err := decodeProof(c, b)
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", c, err)
	}
	public, err := st.bind(k.shape, ck.vkHash)
	if err != nil {
		return nil, fmt.Errorf("verify %s: %w", c, err)
	}
	p := &prepared{key: ck.verifying, proof: proof, public: public(nil)}
	if len(p.public) != ck.verifying.public {
		return nil, fmt.Errorf("verify %s: %d public inputs, key has %d: %w", c, len(p.public), ck.verifying.public, ErrKeys)
	}
	if c.lists() > 1 {
		gamma := p.challenge(0, p.public)
		p.public = public(&gamma)
	}
	return p, nil
}

// challenge returns the challenge that follows commitment i, given all inputs
// and challenges before it.
func (p *prepared) challenge(i int, inputs []fr.Element) fr.Element {
	var listed []fr.Element
	for _, at := range p.key.key.PublicAndCommitmentCommitted[i] {
		listed = append(listed, inputs[at-1])
	}
	return commitmentChallenge(&p.proof.Commitments[i], listed)
}

// verify checks one proof with gnark. gnark appends the challenges to the slice
// of public inputs, so it gets a clipped copy.
func (p *prepared) verify() error {
	if err := groth16.Verify(p.proof, p.key.key, slices.Clip(slices.Clone(p.public))); err != nil {
		return fmt.Errorf("verify %s: %w", p.key.circuit, ErrProof)
	}
	return nil
}
