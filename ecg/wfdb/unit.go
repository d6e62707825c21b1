package wfdb

import (
	"math"
	"strings"
)

// prefixes are the nanovolts in a volt with each prefix. Micro also comes as the Greek letter, and in
// the code pages of Windows, DOS and Japan.
var prefixes = map[string]float64{
	"": 1e9, "m": 1e6, "milli": 1e6, "mili": 1e6, "n": 1, "nano": 1,
	"u": 1e3, "mc": 1e3, "micro": 1e3, "mikro": 1e3,
}

var micro = strings.NewReplacer("µ", "u", "μ", "u", "\xb5", "u", "\xe6", "u", "\x83\xca", "u", " ", "", "-", "")

// nanovolts returns the size of a unit in any case and spelling, 0 if it is no voltage. No ECG is
// measured in megavolts, so MV is the millivolt.
func nanovolts(unit string) float64 {
	unit = strings.Trim(strings.ToLower(micro.Replace(unit)), "[]().")
	for _, volt := range []string{"v", "volt", "volts"} {
		if prefix, ok := strings.CutSuffix(unit, volt); ok {
			return prefixes[prefix]
		}
	}
	return 0
}

// IsVoltage reports whether the signal's unit is a voltage.
func (s Signal) IsVoltage() bool { return nanovolts(s.Units) > 0 }

// HasUnit reports whether the signal's unit is this voltage, in whatever spelling.
func (s Signal) HasUnit(unit string) bool {
	return s.IsVoltage() && nanovolts(s.Units) == nanovolts(unit)
}

// HasECGGain reports whether an ECG can have been recorded with the signal's gain and unit.
func (s Signal) HasECGGain() bool {
	_, _, ok := s.resolution()
	return ok
}

// resolution returns the nanovolts in a count after its lowest shift bits were dropped. Bits are
// dropped only if a count is less than a nanovolt although the samples can span a millivolt.
func (s Signal) resolution() (nv int64, shift int, ok bool) {
	step, bits := nanovolts(s.Units)/math.Abs(s.Gain), s.ADCRes
	if bits == 0 && (s.Format == 24 || s.Format == 32) {
		bits = s.Format
	}
	if s.Excess > 0 {
		step /= s.Excess
	}
	if step > 0 && step < 0.5 && (s.Excess > 0 || math.Ldexp(step, bits) >= 1e6) {
		for ; step < 250; step *= 2 {
			shift++
		}
	}
	if step = math.Round(step); !(step >= 1 && step <= 10_000_000) {
		return 0, 0, false
	}
	return int64(step), shift, true
}
