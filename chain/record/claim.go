package record

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// Claim is one verifier's signed reading of its clock. It is bound to the previous CUT, so it
// cannot be replayed.
type Claim struct {
	_      struct{} `cbor:",toarray"`
	Path   string   // "verifier/v1"
	UnixMS uint64   // milliseconds
	Sig    [64]byte
}

func claimBytes(origin string, previousCut, unixMS uint64) []byte {
	b := []byte("statnet/time/v1\x00")
	b = appendString(b, origin)
	b = binary.BigEndian.AppendUint64(b, previousCut)
	return binary.BigEndian.AppendUint64(b, unixMS)
}

// SignClaim signs a clock reading for the CUT that follows previousCut.
func SignClaim(origin string, s Signer, previousCut, unixMS uint64) (Claim, error) {
	sig, err := sign(s, claimBytes(origin, previousCut, unixMS))
	if err != nil {
		return Claim{}, fmt.Errorf("sign time claim: %w", err)
	}
	return Claim{Path: s.Path(), UnixMS: unixMS, Sig: sig}, nil
}

// Verify checks the claim's signature. It does not check that Path is a
// verifier in force.
func (c Claim) Verify(origin string, previousCut uint64, pub ed25519.PublicKey) error {
	if len(pub) != ed25519.PublicKeySize || !ed25519.Verify(pub, claimBytes(origin, previousCut, c.UnixMS), c.Sig[:]) {
		return fmt.Errorf("%w: time claim of %s after leaf %d", ErrBadSignature, c.Path, previousCut)
	}
	return nil
}

// Marshal returns the encoding in which a claim travels between verifiers.
func (c Claim) Marshal() ([]byte, error) { return EncodeStrict(c) }

// ParseClaim is the inverse of Marshal; the signature is not checked.
func ParseClaim(data []byte) (Claim, error) {
	var c Claim
	if len(data) > 256 {
		return c, fmt.Errorf("%w: claim of %d bytes", ErrTooLarge, len(data))
	}
	if err := decodeStrict(data, &c); err != nil {
		return c, fmt.Errorf("time claim: %w", err)
	}
	_, _, err := SplitPath(c.Path)
	return c, err
}

// Approval is one signature over the body of a ROSTER, POLICY, BATCH, TALLY or END.
type Approval struct {
	_    struct{} `cbor:",toarray"`
	Path string
	Kid  [8]byte
	Sig  [64]byte
}

func approvalBytes(origin string, t Type, body []byte) []byte {
	h := sha256.Sum256(body)
	b := []byte("statnet/approve/v1\x00")
	b = binary.BigEndian.AppendUint16(b, uint16(t))
	b = appendString(b, origin)
	return append(b, h[:]...)
}

// Approve signs the body of a record of type t.
func Approve(origin string, s Signer, t Type, body any) (Approval, error) {
	enc, err := EncodeStrict(body)
	if err != nil {
		return Approval{}, err
	}
	sig, err := sign(s, approvalBytes(origin, t, enc))
	if err != nil {
		return Approval{}, fmt.Errorf("approve %s: %w", t, err)
	}
	return Approval{Path: s.Path(), Kid: s.KeyID(), Sig: sig}, nil
}

// Verify checks the signature of an approval. The caller must check that the signer may approve,
// and count the approvals.
func (a Approval) Verify(origin string, t Type, body any, pub ed25519.PublicKey) error {
	enc, err := EncodeStrict(body)
	if err != nil {
		return err
	}
	if len(pub) != ed25519.PublicKeySize || a.Kid != KeyID(pub) || !ed25519.Verify(pub, approvalBytes(origin, t, enc), a.Sig[:]) {
		return fmt.Errorf("%w: approval of %s by %s", ErrBadSignature, t, a.Path)
	}
	return nil
}
