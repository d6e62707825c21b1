package ledger

import (
	"bytes"
	"fmt"

	"statnet/chain/merkle"
	"statnet/chain/record"
)

// RecordHashes converts a proof to the hash type that records use.
func RecordHashes(hs []merkle.Hash) []record.Hash {
	out := make([]record.Hash, len(hs))
	for i := range hs {
		out[i] = hs[i]
	}
	return out
}

// HashesToBytes converts a proof to the form in which peers exchange it.
func HashesToBytes(hs []merkle.Hash) [][]byte {
	out := make([][]byte, len(hs))
	for i := range hs {
		out[i] = hs[i][:]
	}
	return out
}

// ParseHashes is the inverse of [HashesToBytes] for untrusted input.
func ParseHashes(bs [][]byte) ([]merkle.Hash, error) {
	out := make([]merkle.Hash, len(bs))
	for i, b := range bs {
		if len(b) != merkle.HashSize {
			return nil, fmt.Errorf("proof hash of %d bytes: %w", len(b), merkle.ErrProof)
		}
		out[i] = merkle.Hash(b)
	}
	return out, nil
}

func joinHashes(hs []merkle.Hash) []byte { return bytes.Join(HashesToBytes(hs), nil) }
