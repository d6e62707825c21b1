package record

import (
	"crypto/sha256"
	"encoding/binary"
)

// Chain lists the commitments that a patient trend opens, ascending, each as its epoch (4
// bytes) and its value (32 bytes). It takes the place of a proof in an ANSWER's part: verifiers
// build the same list from the commitments that they accepted.
type Chain []byte

// Add appends a commitment.
func (c Chain) Add(epoch uint32, commitment Hash) Chain {
	return append(binary.BigEndian.AppendUint32(c, epoch), commitment[:]...)
}

// Digest returns the value of [Part.Proof] for the chain.
func (c Chain) Digest() Hash { return sha256.Sum256(c) }
