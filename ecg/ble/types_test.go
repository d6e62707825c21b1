package ble

import (
	"encoding"
	"math"
	"slices"
	"testing"

	"statnet/test/must"
)

// TestValuesOfProfiles: each has one spelling, and the others are refused.
func TestValuesOfProfiles(t *testing.T) {
	read := func(v encoding.TextUnmarshaler, text string) error { return v.UnmarshalText([]byte(text)) }
	for text, want := range map[string][]byte{"": nil, "0f": {15}, "02 00": {2, 0}, "0200 01a9": {2, 0, 1, 0xa9},
		"0": {99}, "020": {99}, "0 2": {99}, " 02": {99}, "02 ": {99}, "02  00": {99}, "0F": {99}, "0g": {99}, "g0": {99}, "/0": {99}} {
		var got Spaced
		if err := read(&got, text); (err != nil) != slices.Equal(want, []byte{99}) || err == nil && !slices.Equal(got, want) {
			t.Errorf("bytes %q = %v, %v, want %v", text, got, err, want)
		}
	}
	for text, want := range map[string]int{"0": 0, "63": 63, "255": 255, "0x3f": 63, "0xff": 255, "256": -1, "0x100": -1, "0x0ff": -1, "07": -1, "0b1": -1, "-1": -1, "x": -1} {
		var got Octet
		if err := read(&got, text); (err == nil) != (want >= 0) || err == nil && int(got) != want {
			t.Errorf("octet %q = %d, %v, want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]int64{"0": 0, "-32768": -32768, "9223372036854775807": math.MaxInt64, "+1": 99, "01": 99, "-0": 99, "1.0": 99, "": 99} {
		var got Whole
		if err := read(&got, text); (err == nil) != (want != 99) || err == nil && got != (Whole{Set: true, Value: want}) {
			t.Errorf("whole number %q = %+v, %v, want %d", text, got, err, want)
		}
	}
	for text, want := range map[string]Seconds{"0": 0, "0.5": 5e8, "10": 10e9, "999999.999": 999_999_999e6, "0.0001": -1, "1000000": -1, "01": -1, "1s": -1, ".5": -1, "-1": -1} {
		var got Seconds
		if err := read(&got, text); (err == nil) != (want >= 0) || err == nil && got != want {
			t.Errorf("seconds %q = %d, %v, want %d", text, got, err, want)
		}
	}
}

// TestNumbers of every width, sign and byte order.
func TestNumbers(t *testing.T) {
	b := []byte{0xfe, 0xff, 0x80, 0x01, 2, 3, 4, 0x85}
	for text, want := range map[string]int64{
		"u8le": 0xfe, "i8le": -2, "u16le": 0xfffe, "i16le": -2, "u16be": 0xfeff, "i16be": -257,
		"u24le": 0x80fffe, "i24le": -0x7f0002, "i24be": -0x10080, "u32le": 0x0180fffe, "i32le": 0x0180fffe, "i32be": -0x1007fff,
		"i64le": -0x7afbfcfdfe7f0002, "i64be": -0x1007ffefdfcfb7b,
	} {
		var n Number
		if err := n.UnmarshalText([]byte(text)); err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := n.get(b); got != want {
			t.Errorf("%s of % x = %#x, want %#x", text, b, got, want)
		}
	}
	for _, bad := range []string{"", "i16", "f32le", "i12le", "i16le "} {
		var n Number
		if err := n.UnmarshalText([]byte(bad)); err == nil {
			t.Errorf("%q is a type: %+v", bad, n)
		}
	}
}

// TestSamplesOutsideTheCommonLayout: an offset, a value that stands for none, and
// more than 32 bits can hold.
func TestSamplesOutsideTheCommonLayout(t *testing.T) {
	p := Profile{Frame: Layout{Match: []ByteMatch{{At: 1, Mask: 0x0f, Eq: 3}}, Samples: SamplePlace{At: 2, Type: Number{Bytes: 4}, Offset: -10, Invalid: Whole{Set: true, Value: 7}}}}
	var d Decoded
	must.OK(t, p.Decode([]byte{0, 0xf3, 12, 0, 0, 0, 7, 0, 0, 0, 0xff, 0xff, 0xff, 0xff}, &d))
	if !slices.Equal(d.Counts, []int32{2, 0, math.MaxInt32}) || !slices.Equal(d.hole[:3], []bool{false, true, false}) {
		t.Errorf("samples %v, holes %v, want 2, none, the largest", d.Counts, d.hole[:3])
	}
	for value, want := range map[string]error{"\x00": ErrMalformed, "\x00\x04\x01\x00\x00\x00": ErrSkip, "\x00\x03": ErrMalformed, "\x00\x03\x01\x00\x00": ErrMalformed} {
		if err := p.Decode([]byte(value), &d); err != want {
			t.Errorf("%q: Decode = %v, want %v", value, err, want)
		}
	}
}
