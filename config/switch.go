package config

import (
	"fmt"
	"strconv"
)

// Switch is a key that is true unless the file says false. A file that says true has the same
// values as one without the key.
type Switch uint8

// Off is the [Switch] that a file has set to false.
const Off Switch = 1

// On reports whether the key is true or absent.
func (s Switch) On() bool { return s != Off }

// String returns "true" or "false".
func (s Switch) String() string { return strconv.FormatBool(s.On()) }

// MarshalText implements [encoding.TextMarshaler].
func (s Switch) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Switch) UnmarshalText(text []byte) error {
	switch string(text) {
	case "true":
		*s = 0
	case "false":
		*s = Off
	default:
		return fmt.Errorf("%q is neither true nor false", text)
	}
	return nil
}
