package server

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"

	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/he"
	"statnet/crypto/pki"
)

// The operator certifies servers and can change their addresses, so TLS does not protect a seed from
// the operator. So a seed is encrypted to the recipient's record key in the
// ledger, and signed with the dealer's:
//
//	signature (64 bytes) ‖ pki.Seal(recipient's key, seed)

// delivery identifies one seed on its way from a dealer to a member of its set.
type delivery struct {
	origin     string
	generation uint64
	set        he.Set
	from, to   config.Server
}

// signedBytes returns what the dealer signs. No field but the last can contain a zero byte.
func (d delivery) signedBytes(sealed []byte) []byte {
	return append(fmt.Appendf(nil, "statnet/seed/v1\x00%s\x00%d\x00%d\x00%s\x00%s\x00", d.origin, d.generation, uint16(d.set), d.from.ID, d.to.ID), sealed...)
}

// seal encrypts and signs a seed.
func (d delivery) seal(dealer record.Signer, seed []byte) ([]byte, error) {
	sealed, err := pki.Seal(ed25519.PublicKey(d.to.RecordKey), seed)
	if err != nil {
		return nil, err
	}
	signature, err := dealer.Sign(d.signedBytes(sealed))
	return slices.Concat(signature, sealed), err
}

// unseal verifies the dealer's signature, and only then decrypts the seed.
func (d delivery) unseal(decrypt func([]byte) ([]byte, error), message []byte) ([]byte, error) {
	n := min(len(message), ed25519.SignatureSize)
	if signature, sealed := message[:n], message[n:]; !ed25519.Verify(ed25519.PublicKey(d.from.RecordKey), d.signedBytes(sealed), signature) {
		return nil, errors.New("not signed with the dealer's record key")
	}
	return decrypt(message[n:])
}
