package record

// Rounds of KEYGEN.
const (
	RoundCommit    = 1 // commitment to the server's nonce, every server
	RoundNonce     = 2 // the nonce itself, every server
	RoundKeyCommit = 3 // commitment to b_A, the dealer of every set A
	RoundKey       = 4 // digest of the key contribution, the dealer of every set A
	RoundConfirm   = 5 // every member of A confirms that its seed gives b_A
	RoundComplaint = 6 // a member did not get b_A from its seed: aborts the key generation
)

// KeyGen is one message of the distributed key generation.
type KeyGen struct {
	Epoch     uint64 `cbor:"1,keyasint"`           // number of the key generation, from 1
	Round     uint8  `cbor:"2,keyasint"`           // 1 to 6
	Set       uint16 `cbor:"3,keyasint,omitempty"` // rounds 3 to 6: sub-key set, bit i-1 for server i
	Digest    Hash   `cbor:"4,keyasint"`           // commitment, nonce or digest; of the disputed key in rounds 5, 6
	Proof     Hash   `cbor:"5,keyasint,omitzero"`  // round 4, once proofs exist
	ProofSize uint64 `cbor:"6,keyasint,omitempty"` // bytes
}

// Type implements Payload.
func (*KeyGen) Type() Type { return TypeKeyGen }
func (k *KeyGen) seq([]byte) uint64 {
	return k.Epoch<<32 | uint64(k.Round)<<16 | uint64(k.Set)
}
func (*KeyGen) query([]byte) Hash { return Hash{} }

func (k *KeyGen) check() error {
	hasProof := k.Proof != Hash{} || k.ProofSize != 0
	switch {
	case k.Epoch == 0 || k.Epoch >= 1<<32:
		return malformed("KEYGEN: key generation %d", k.Epoch)
	case k.Round < RoundCommit || k.Round > RoundComplaint:
		return malformed("KEYGEN: unknown round %d", k.Round)
	case (k.Round <= RoundNonce) != (k.Set == 0):
		return malformed("KEYGEN: round %d with set %#x", k.Round, k.Set)
	case k.Round != RoundKey && hasProof:
		return malformed("KEYGEN: proof in round %d", k.Round)
	}
	return nil
}
