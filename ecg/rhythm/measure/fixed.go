package measure

import (
	"math"
	"math/bits"
)

// One is 1.0 in the fixed-point format of features and scores.
const One = 256

// Unit is 1.0 in the finer format of correlations and of normalised waveforms.
const Unit = 1 << unitBits

const unitBits = 12

// logTable holds ln(1 + k/8) in 1/65536.
var logTable = [9]int32{0, 7719, 14624, 20870, 26573, 31818, 36675, 41196, 45426}

// ln returns the natural logarithm in 1/One; that of anything below 1 is 0.
func ln[T int | int32 | int64](x T) int32 {
	if x <= 1 {
		return 0
	}
	n := bits.Len64(uint64(x)) - 1
	mantissa := int32(uint64(x)<<(63-n)>>52) & 2047
	k, rest := mantissa>>8, mantissa&255
	return (int32(n)*logTable[8] + logTable[k] + (logTable[k+1]-logTable[k])*rest>>8 + 128) >> 8
}

// sqrt returns the square root, rounded down.
func sqrt(x int64) int64 {
	if x <= 0 {
		return 0
	}
	r := uint64(math.Sqrt(float64(x))) // only an estimate, so its rounding changes no result
	for r*r > uint64(x) {
		r--
	}
	for (r+1)*(r+1) <= uint64(x) {
		r++
	}
	return int64(r)
}

// normalise writes v without its mean and with the length Unit to out; a constant v gives zeros.
func normalise(out []int16, v []int32) {
	var sum, energy int64
	for _, x := range v {
		sum, energy = sum+int64(x), energy+int64(x)*int64(x)
	}
	n := int64(len(v))
	scale := (Unit << 24) / (sqrt(n*(n*energy-sum*sum)) + 1)
	gain, offset := n*scale, 1<<23-sum*scale
	out = out[:len(v)]
	for i, x := range v {
		out[i] = int16((int64(x)*gain + offset) >> 24)
	}
}

// correlation returns the inner product of two normalised waveforms, in 1/Unit.
func correlation(a, b []int16) int32 {
	var sum int32
	for ; len(a) >= 12 && len(b) >= 12; a, b = a[12:], b[12:] { // most waveforms have 13, 25 or 26 samples
		term := func(i int) int32 { return int32(a[i]) * int32(b[i]) }
		sum += term(0) + term(1) + term(2) + term(3) + term(4) + term(5) + term(6) + term(7) + term(8) + term(9) + term(10) + term(11)
	}
	for i, x := range a {
		sum += int32(x) * int32(b[i])
	}
	return sum >> unitBits
}

// distance spreads out correlations near 1: ln(1.01 − r), in 1/One.
func distance(r int32) int32 { return ln(Unit+Unit/100-min(r, Unit)) - ln(Unit) }

// coarse converts from 1/Unit to 1/One.
func coarse(r int32) int32 { return r / (Unit / One) }

func abs[T int | int32 | int64](x T) T { return max(x, -x) }

func clamp[T int | int32 | int64](x, low, high T) T { return min(max(x, low), high) }

// Pack returns two numbers as one. A multiple of it, or a sum of such multiples, holds the results
// for both, so one multiplication does the work of two.
func Pack(low, high int32) int64 { return int64(low) + int64(high)<<32 }

// Unpack returns both results of a calculation with numbers from [Pack]. Each must fit 32 bits.
func Unpack(pair int64) (low, high int32) { return int32(pair), int32((pair + 1<<31) >> 32) }

func floorDiv(x, by int64) int64 {
	if x < 0 {
		x -= by - 1
	}
	return x / by
}

// PeakToPeak returns the range of v, 0 if v is empty.
func PeakToPeak(v []int32) int32 {
	if len(v) == 0 {
		return 0
	}
	low, high := v[0], v[0]
	for _, x := range v {
		low, high = min(low, x), max(high, x)
	}
	return high - low
}
