package config

import (
	"encoding/hex"
	"errors"
	"fmt"
)

// Hex is a public byte string, such as a key or a digest, written in lower-case hexadecimal. Upper
// case is refused, so that each value has one spelling. Lengths are checked by [Cluster.Validate].
type Hex []byte

// String returns the hexadecimal digits.
func (h Hex) String() string { return hex.EncodeToString(h) }

// MarshalText implements [encoding.TextMarshaler].
func (h Hex) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText reads an even number of lower-case digits.
func (h *Hex) UnmarshalText(text []byte) error {
	for i, c := range text {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return fmt.Errorf("character %d is %q, not one of 0-9a-f", i+1, c)
		}
	}
	out, err := hex.DecodeString(string(text))
	if err != nil { // the characters are valid, so the length is not
		return errors.New("odd number of hexadecimal digits")
	}
	*h = out
	return nil
}
