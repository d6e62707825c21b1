package table

import (
	"math"
	"strconv"
	"testing"
)

// FuzzParsePlain checks the fast path bit by bit, because the digests of imports cover its results.
func FuzzParsePlain(f *testing.F) {
	for _, cell := range []string{"0", "-0", "-0.0415", ".5", "5.", "1.2.3", "-", "999999999999999", "0.1234567890123", "9007199254740993.5"} {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		got, ok := parsePlain([]byte(cell))
		if want, err := strconv.ParseFloat(cell, 64); ok && (err != nil || math.Float64bits(got) != math.Float64bits(want)) {
			t.Errorf("%q: got %v, want %v, %v", cell, got, want, err)
		}
	})
}
