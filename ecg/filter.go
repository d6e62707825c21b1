package ecg

import (
	"math"
	"math/bits"
)

// Bounds that keep all sums inside int64, whatever the samples are.
const (
	maxInput  = 1<<23 - 1 // microvolts, after conversion
	maxFilter = 1<<19 - 1 // band-passed signal, 1/8 uV
)

// lengths are the constants of a configuration in samples.
type lengths struct {
	second  int64 // samples of a second
	confirm int64 // samples without a larger value that confirm a maximum
	low     int64 // L, each low-pass boxcar
	high    int64 // M, moving average of the high-pass, odd
	window  int64 // W, integration
	k       int64 // step of the derivative
	delay   int64 // of the band-passed signal
	fid     int64 // R is sought within +-fid of the filtered peak
	fit     int64 // h, half width of the parabola
	rise    int64 // rise time of a baseline step
	seek    int64 // a step is sought within +-seek of the filtered peak
	hold    int64 // time for which the levels around a step must hold
	ring    int64 // history kept, a power of two
	run     int64 // most samples that the filter takes at once
}

func (c Config) lengths() lengths {
	t := c.Tuning.WithDefaults()
	ms := func(x int32) int64 { return max(1, (int64(x)*c.RateMilliHz+500_000)/1_000_000) }
	var n lengths
	n.second, n.confirm = ms(1000), ms(200)
	n.low, n.high, n.window = ms(t.LowPassMS), ms(t.HighPassMS)|1, ms(t.IntegrateMS)
	n.k = max(1, (c.RateMilliHz+100_000)/200_000)
	n.delay = n.low - 1 + (n.high-1)/2
	n.fid, n.fit = ms(t.FiducialMS), ms(t.FitMS)
	n.rise, n.seek, n.hold = ms(stepRiseMS), ms(stepSeekMS), ms(stepHoldMS)
	need := n.confirm + n.window + 4*n.k + n.delay + max(n.fid+ms(contourMS), max(n.fid, n.seek)+n.hold) + 2
	for n.ring = 1; n.ring < max(need, n.high+1, n.second/4); n.ring *= 2 {
	}
	n.run = min(n.confirm, n.ring-n.high)
	return n
}

// filter is the signal path of Pan and Tompkins ("Bandpass filter" to
// "Moving-window integration"), rescaled from 200 Hz: sums of samples only, so
// that phase is linear and every rate has the same band.
//
//	x ▸ two boxcars of L ▸ delayed input minus mean of M ▸ slope ▸ square ▸ sum of W
//	raw uV                    b, 1/8 uV                      d              m
type filter struct {
	lengths
	mask int64
	n    int64 // samples taken; the newest is n-1

	x, b, d     []int32
	box, low, m []int64 // first boxcar, second boxcar (l), integrated squares
	sumBox      int64   // of the last L x
	sumLow      int64   // of the last L box
	sumHigh     int64   // of the last M low
	sumSquare   int64   // of the last W d^2
	gain        int64   // M*L*L
	inverse     uint64  // 2^64/gain, rounded up
}

func newFilter(n lengths) filter {
	gain := n.high * n.low * n.low
	return filter{
		lengths: n, mask: n.ring - 1, gain: gain, inverse: math.MaxUint64/uint64(gain) + 1,
		x: make([]int32, n.ring), b: make([]int32, n.ring), d: make([]int32, n.ring),
		box: make([]int64, n.ring), low: make([]int64, n.ring), m: make([]int64, n.ring),
	}
}

// prime puts every stage into its steady state for a constant input x.
func (f *filter) prime(x int32) {
	f.sumBox = int64(x) * f.lengths.low
	f.sumLow = f.sumBox * f.lengths.low
	f.sumHigh = f.sumLow * f.high
	f.sumSquare, f.n = 0, 0
	for i := range f.x {
		f.x[i], f.b[i], f.d[i] = x, 0, 0
		f.box[i], f.low[i], f.m[i] = f.sumBox, f.sumLow, 0
	}
}

// put takes samples in microvolts, |x| <= maxInput, and at most f.run of them.
func (f *filter) put(samples ...int32) {
	if f.n == 0 {
		f.prime(samples[0])
	}
	f.lowPass(samples)
	f.highPass(len(samples))
	f.integrate(len(samples))
	f.n += int64(len(samples))
}

// Each stage has a loop of its own, so that its variables fit the processor's registers. The rings
// hold a stage's delay and a run together. A sample's number may overflow an int of 32 bits,
// because only its lowest bits give its place in a ring.

func (f *filter) lowPass(samples []int32) {
	x, mask := ring(f.x)
	box, low := f.box[:len(x)], f.low[:len(x)]
	n, length, sumBox, sumLow := int(f.n), int(f.lengths.low), f.sumBox, f.sumLow
	for _, v := range samples {
		at, old := n&mask, (n-length)&mask
		sumBox += int64(v) - int64(x[old])
		sumLow += sumBox - box[old]
		x[at], box[at], low[at] = v, sumBox, sumLow
		n++
	}
	f.sumBox, f.sumLow = sumBox, sumLow
}

func (f *filter) highPass(samples int) {
	low, mask := ring(f.low)
	b, sum := f.b[:len(low)], f.sumHigh
	for n, end := int(f.n), int(f.n)+samples; n != end; n++ {
		sum += low[n&mask] - low[(n-int(f.high))&mask]
		b[n&mask] = f.scale(8 * (f.high*low[(n-int(f.high>>1))&mask] - sum))
	}
	f.sumHigh = sum
}

// scale returns divRound(v, gain), limited to ±maxFilter. Multiplying by the inverse is exact for a
// dividend below 2^64/gain (Granlund and Montgomery 1994, theorem 4.2), and gain is below 2^21.
func (f *filter) scale(v int64) int32 {
	sign := v >> 63
	q, _ := bits.Mul64(uint64(min((v^sign)-sign+f.gain>>1, maxFilter*f.gain)), f.inverse)
	return int32((int64(q) ^ sign) - sign)
}

func (f *filter) integrate(samples int) {
	b, mask := ring(f.b)
	d, m := f.d[:len(b)], f.m[:len(b)]
	k, window, sum := int(f.k), int(f.window), f.sumSquare
	unknown := int(min(max(4*f.k-f.n, 0), int64(samples))) // their slope stays 0, as it was primed
	for n, end := int(f.n)+unknown, int(f.n)+samples; n != end; n++ {
		slope := b[n&mask] + 2*(b[(n-k)&mask]-b[(n-3*k)&mask]) - b[(n-4*k)&mask]
		old := int64(d[(n-window)&mask])
		sum += int64(slope)*int64(slope) - old*old
		d[n&mask], m[n&mask] = slope, sum
	}
	f.sumSquare = sum
}

// ring returns v with the mask of its places, in a form that spares a loop its bounds checks.
func ring[T any](v []T) (_ []T, mask int) {
	_ = v[0]
	return v, len(v) - 1
}

// newest returns the places in the rings of the last n samples, which must not wrap around.
func (f *filter) newest(n int) (from, to int) {
	from = int((f.n - int64(n)) & f.mask)
	return from, from + n
}

// divRound divides and rounds to nearest, halves away from zero; den > 0.
func divRound(num, den int64) int64 {
	sign := num >> 63 // a branch on the sign of a signal is mispredicted too often
	return (num + (den/2 ^ sign) - sign) / den
}

// Microvolts converts a count. The product is below 2^55.
func (c *Config) Microvolts(count int32) int32 {
	x := divRound(int64(count)*c.NanovoltPerCount, 1000)
	return int32(min(max(x, -maxInput), maxInput))
}
