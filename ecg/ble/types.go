package ble

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// Spaced is a byte string in a profile, written as lower-case hexadecimal
// digits with optional single spaces between bytes.
type Spaced []byte

var spacedForm = regexp.MustCompile(`^([0-9a-f]{2}( ?[0-9a-f]{2})*)?$`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Spaced) UnmarshalText(text []byte) (err error) {
	if !spacedForm.Match(text) {
		return fmt.Errorf("%.40q is not bytes in lower-case hexadecimal digits, e.g. \"0200 01\"", text)
	}
	*s, err = hex.AppendDecode(nil, bytes.ReplaceAll(text, []byte(" "), nil))
	return err
}

// Octet is one byte of a profile, decimal or as 0x3f.
type Octet uint8

// UnmarshalText implements encoding.TextUnmarshaler.
func (o *Octet) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 0, 8)
	if err != nil || len(text) > 4 || text[0] == '0' && len(text) > 1 && text[1] != 'x' {
		return fmt.Errorf("%.20q is not a byte, e.g. 0x3f", text)
	}
	*o = Octet(n)
	return nil
}

// Whole is a whole number that may be absent.
type Whole struct {
	Set   bool
	Value int64
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (w *Whole) UnmarshalText(text []byte) error {
	n, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil || strconv.FormatInt(n, 10) != string(text) {
		return fmt.Errorf("%.24q is not a whole number, e.g. -32768", text)
	}
	*w = Whole{Set: true, Value: n}
	return nil
}

// Seconds is a time in seconds with at most three decimals, kept in
// nanoseconds.
type Seconds time.Duration

var secondsForm = regexp.MustCompile(`^(0|[1-9][0-9]{0,5})(\.[0-9]{1,3})?$`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Seconds) UnmarshalText(text []byte) error {
	if !secondsForm.Match(text) {
		return fmt.Errorf("%.20q is not seconds, e.g. 0.5", text)
	}
	d, err := time.ParseDuration(string(text) + "s")
	*s = Seconds(d)
	return err
}

// Number is the encoding of an integer in a frame: signedness, width and byte
// order.
type Number struct {
	Bytes  int // 1, 2, 3, 4 or 8; 0 for no number
	Signed bool
	Big    bool // most significant byte first
}

var numberForm = regexp.MustCompile(`^([iu])(8|16|24|32|64)(le|be)$`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (n *Number) UnmarshalText(text []byte) error {
	m := numberForm.FindSubmatch(text)
	if m == nil {
		return fmt.Errorf("type %.20q is unknown: i or u, then 8, 16, 24, 32 or 64, then le or be, e.g. i16le", text)
	}
	bits, err := strconv.Atoi(string(m[2]))
	*n = Number{Bytes: bits / 8, Signed: m[1][0] == 'i', Big: m[3][0] == 'b'}
	return err
}

// get reads the number at the front of b, which is long enough.
func (n Number) get(b []byte) int64 {
	var u uint64
	for i := range n.Bytes {
		at := i
		if n.Big {
			at = n.Bytes - 1 - i
		}
		u |= uint64(b[at]) << (8 * i)
	}
	if shift := 64 - 8*n.Bytes; n.Signed {
		return int64(u<<shift) >> shift
	}
	return int64(u)
}
