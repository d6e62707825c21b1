package ceremony

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
)

// Hash is a SHA-256, written as 64 hex digits.
type Hash [32]byte

// MarshalText implements encoding.TextMarshaler.
func (h Hash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler. It accepts only lower
// case.
func (h *Hash) UnmarshalText(b []byte) error { return fixedHex(h[:], b) }

// Signature is an Ed25519 signature, written as 128 hex digits.
type Signature [64]byte

// MarshalText implements encoding.TextMarshaler.
func (s Signature) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, s[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler. It accepts only lower
// case.
func (s *Signature) UnmarshalText(b []byte) error { return fixedHex(s[:], b) }

func fixedHex(dst, b []byte) error {
	if len(b) != 2*len(dst) || !bytes.Equal(bytes.ToLower(b), b) {
		return fmt.Errorf("%.16q… is not %d lower-case hex digits: %w", b, 2*len(dst), ErrTranscript)
	}
	if _, err := hex.Decode(dst, b); err != nil {
		return fmt.Errorf("%w: %w", ErrTranscript, err)
	}
	return nil
}

// hashFields returns the SHA-256 of a label and fields. Each is
// length-prefixed, so that the encoding is injective.
func hashFields(label string, fields ...[]byte) Hash {
	h := sha256.New()
	var n [8]byte
	for i, f := range append([][]byte{[]byte(label)}, fields...) {
		if i == 0 {
			binary.BigEndian.PutUint64(n[:], uint64(len(f)))
			h.Write(n[:])
		} else {
			binary.BigEndian.PutUint32(n[:4], uint32(len(f)))
			h.Write(n[:4])
		}
		h.Write(f)
	}
	return Hash(h.Sum(nil))
}
