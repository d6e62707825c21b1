package strip_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"statnet/ecg/strip"
	"statnet/test/must"
	"statnet/test/property"
)

func drawStrip(t *rapid.T) strip.Strip {
	s := strip.Strip{From: rapid.Int64Min(1).Draw(t, "from"), RateMilliHz: rapid.Int64Range(1, 250_000).Draw(t, "rate")}
	loud := rapid.SampledFrom([]int32{0, 3, 300, 32767}).Draw(t, "loud")
	for _, v := range rapid.SliceOfN(rapid.Int32Range(-loud, loud), 1, 400).Draw(t, "steps") {
		s.Microvolts = append(s.Microvolts, v*strip.Step)
	}
	return s
}

// TestStripIsWhatWasPacked checks that any strip survives encoding and decoding, and that altered
// encodings are rejected.
func TestStripIsWhatWasPacked(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		s := drawStrip(t)
		b := s.Encode()
		got, err := strip.Decode(b)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(s, got); diff != "" {
			t.Fatalf("decoded strip (-want +got):\n%s", diff)
		}
		for name, other := range map[string][]byte{"cut off": b[:len(b)-1], "longer": append(slices.Clone(b), 0), "of a later version": append([]byte{2}, b[1:]...)} {
			if _, err := strip.Decode(other); !errors.Is(err, strip.ErrFormat) {
				t.Errorf("%s: %v, want %v", name, err, strip.ErrFormat)
			}
		}
	})
}

// TestLargestStrip: of the highest rate, and with samples that jump as far as they can.
func TestLargestStrip(t *testing.T) {
	s := strip.Strip{From: start, RateMilliHz: 250_000}
	for i := range 7500 {
		s.Microvolts = append(s.Microvolts, int32(1-i%2*2)*32767*strip.Step)
	}
	b := s.Encode()
	if _, err := strip.Decode(b); err != nil || len(b) > strip.MaxSize {
		t.Errorf("%d bytes, at most %d: %v", len(b), strip.MaxSize, err)
	}
	s.Microvolts = append(s.Microvolts, 0)
	if _, err := strip.Decode(s.Encode()); !errors.Is(err, strip.ErrFormat) {
		t.Errorf("one sample more: %v, want %v", err, strip.ErrFormat)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(strip.Strip{From: start, RateMilliHz: 130_000, Microvolts: []int32{0, 10, -500, 90_000, 80}}.Encode())
	f.Add(opening().Encode())
	f.Add(openingWithAF().Encode())
	f.Add(openingWithEvents().Encode())
	f.Add(openingWithEvents().WithoutPauses().Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := strip.Decode(b); err == nil && !bytes.Equal(s.Encode(), b) {
			t.Error("two encodings of one strip")
		}
		if o, err := strip.DecodeOpening(b, 0); err == nil && !bytes.Equal(o.Encode(), b) {
			t.Error("two encodings of the same notes")
		}
	})
}

func opening() strip.Opening {
	o := strip.Opening{Notes: strip.Notes{Pauses: []strip.Pause{{End: 157_209, Ms: 5873, Moves: 2}, {End: 205_711, Ms: 4408, Moves: strip.NoECG}}}}
	for i := range o.R {
		o.R[i] = byte(i)
	}
	for i := range o.Notes.Strip {
		o.Notes.Strip[i] = 0xaa
	}
	return o
}

// TestRho is that of Python's hashlib over the same bytes:
//
//	hashlib.sha256(b"statnet/v1/notes\0" + bytes(range(16)) + bytes([1, 2]) + struct.pack(">IHBIHB", 157209, 5873, 2, 205711, 4408, 255) + b"\xaa"*32).digest()[:20]
func TestRho(t *testing.T) {
	const want = "77b899d78f615a0d778f9b96f73abbedc7352854"
	if rho := opening().Rho(); hex.EncodeToString(rho[:]) != want {
		t.Errorf("%x, want %s", rho, want)
	}
}

func TestNotesThatAreRefused(t *testing.T) {
	for name, change := range map[string]func(*strip.Opening){
		"a pause that ends after the epoch":   func(o *strip.Opening) { o.Notes.Pauses[1].End = 300_000 },
		"pauses in another order":             func(o *strip.Opening) { slices.Reverse(o.Notes.Pauses) },
		"a pause that no strip could show":    func(o *strip.Opening) { o.Notes.Pauses[0].Ms = 30_001 },
		"more pauses than an epoch can count": func(o *strip.Opening) { o.Notes.Pauses = make([]strip.Pause, 128) },
	} {
		o := opening()
		change(&o)
		if _, err := strip.DecodeOpening(o.Encode(), 0); !errors.Is(err, strip.ErrFormat) {
			t.Errorf("%s: %v, want %v", name, err, strip.ErrFormat)
		}
	}
	b := opening().Encode()
	decoded, err := strip.DecodeOpening(b, 0)
	must.OK(t, err)
	must.Equal(t, decoded, opening())
	for _, other := range [][]byte{nil, b[:17], b[:len(b)-1], append(slices.Clone(b), 0)} {
		if _, err := strip.DecodeOpening(other, 0); !errors.Is(err, strip.ErrFormat) {
			t.Errorf("%d bytes of %d: %v, want %v", len(other), len(b), err, strip.ErrFormat)
		}
	}
}
