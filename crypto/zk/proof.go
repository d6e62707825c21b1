package zk

import (
	"bytes"
	"encoding/binary"
	"fmt"

	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
)

// Layout of an encoded proof, points compressed:
//
//	Ar 32 | Bs 64 | Krs 32 | be32 count | count commitments of 32 | proof of knowledge 32
const (
	countAt    = 32 + 64 + 32
	epochLists = 1
	otherLists = 2
)

// lists returns the number of commitments in a proof of the circuit.
func (c Circuit) lists() int {
	if c == Epoch {
		return epochLists
	}
	return otherLists
}

// decodeProof decodes a canonically encoded proof of circuit c. It checks the
// length and the commitment count first, because gnark's decoder allocates
// according to the count: 164 bytes can make it request 256 GiB, which is a
// fatal error that recover cannot catch.
func decodeProof(c Circuit, b Proof) (*groth16.Proof, error) {
	if len(b) != c.Size() {
		return nil, fmt.Errorf("proof of %s has %d bytes, want %d: %w", c, len(b), c.Size(), ErrEncoding)
	}
	if n := binary.BigEndian.Uint32(b[countAt:]); n != uint32(c.lists()) {
		return nil, fmt.Errorf("proof of %s has %d commitments, want %d: %w", c, n, c.lists(), ErrEncoding)
	}
	var p groth16.Proof
	n, err := p.ReadFrom(bytes.NewReader(b))
	if err != nil || n != int64(len(b)) {
		return nil, fmt.Errorf("proof of %s holds no valid points: %w", c, ErrEncoding)
	}
	if !finite(&p) {
		return nil, fmt.Errorf("proof of %s holds a point at infinity: %w", c, ErrEncoding)
	}
	again, err := encodeProof(&p)
	if err != nil || !bytes.Equal(again, b) {
		return nil, fmt.Errorf("proof of %s is not in its canonical encoding: %w", c, ErrEncoding)
	}
	return &p, nil
}

// encodeProof encodes a proof without validating it; decodeProof does that.
func encodeProof(p *groth16.Proof) (Proof, error) {
	var buf bytes.Buffer
	buf.Grow(ProofSize)
	if _, err := p.WriteTo(&buf); err != nil {
		return nil, fmt.Errorf("encode proof: %w", err)
	}
	return buf.Bytes(), nil
}

// finite reports whether no point of the proof is the point at infinity. An
// honest prover produces none, and such a point would cancel its pairing.
func finite(p *groth16.Proof) bool {
	if p.Ar.IsInfinity() || p.Bs.IsInfinity() || p.Krs.IsInfinity() || p.CommitmentPok.IsInfinity() {
		return false
	}
	for i := range p.Commitments {
		if p.Commitments[i].IsInfinity() {
			return false
		}
	}
	return true
}
