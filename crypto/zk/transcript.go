package zk

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/constraint"
)

// foldDST is gnark's domain separation tag for the challenge that folds the
// commitments' proofs of knowledge.
const foldDST = "G16-BSB22"

// hash256 is H of package he: the SHA-256 of a label and fields, each
// length-prefixed so that the encoding is injective.
func hash256(label string, fields ...[]byte) [32]byte {
	h := sha256.New()
	h.Write([]byte{byte(len(label))})
	h.Write([]byte(label))
	for _, f := range fields {
		var size [4]byte
		binary.BigEndian.PutUint32(size[:], uint32(len(f)))
		h.Write(size[:])
		h.Write(f)
	}
	return [32]byte(h.Sum(nil))
}

// statementDigest returns the first 31 bytes of hash256 as a field element: a
// statement as one public input, below 2^248 and so the same number modulo p.
func statementDigest(label string, fields ...[]byte) fr.Element {
	sum := hash256(label, fields...)
	var d fr.Element
	d.SetBytes(sum[:31])
	return d
}

// challenge derives a Fiat-Shamir challenge by hashing to the field (RFC 9380,
// section 5.2), with the DST that gnark uses for commitments. The statement
// digest inside msg separates circuits and statements.
func challenge(msg []byte) fr.Element {
	e, err := fr.Hash(msg, []byte(constraint.CommitmentDst), 1)
	if err != nil {
		panic("zk: hash to field: " + err.Error()) // only a DST above 255 bytes fails
	}
	return e[0]
}

// commitmentChallenge is the challenge that follows a commitment: D, then the
// public inputs and earlier challenges that are listed with it.
func commitmentChallenge(d *bn254.G1Affine, listed []fr.Element) fr.Element {
	msg := d.Marshal()
	for i := range listed {
		msg = append(msg, listed[i].Marshal()...)
	}
	return challenge(msg)
}

// foldChallenge is the challenge that folds the proofs of knowledge.
func foldChallenge(challenges []fr.Element) (fr.Element, error) {
	var msg []byte
	for i := range challenges {
		msg = append(msg, challenges[i].Marshal()...)
	}
	e, err := fr.Hash(msg, []byte(foldDST), 1)
	if err != nil {
		return fr.Element{}, fmt.Errorf("hash challenges: %w", err)
	}
	return e[0], nil
}

// canonical reads a field element from 32 bytes, big endian; false if it is not
// below the modulus.
func canonical(b [32]byte) (e fr.Element, ok bool) {
	return e, e.SetBytesCanonical(b[:]) == nil
}
