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
	reach   int64 // most samples that are read at once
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
	n.reach = max(n.confirm, n.window, 2*max(n.fid, n.seek, n.hold, ms(contourMS))) + 2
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

	x, b, d     ring[int32]
	low, m      ring[int64] // after both boxcars (l), integrated squares
	lowStep     int64       // from the last l but one to the last
	sumLow      int64       // the last l
	sumHigh     int64       // of the last M low
	sumSquare   int64       // of the last W d^2
	half, limit int64       // gain/2 and maxFilter*gain, where gain is M*L*L
	inverse     uint64      // 2^64/gain, rounded up

	topB, topD, topM int64 // the largest |b|, |d| and m of the last put
}

func newFilter(n lengths) filter {
	gain := n.high * n.low * n.low
	return filter{
		lengths: n, mask: n.ring - 1, half: gain / 2, limit: maxFilter * gain, inverse: math.MaxUint64/uint64(gain) + 1,
		x: newRing[int32](n), b: newRing[int32](n), d: newRing[int32](n),
		low: newRing[int64](n), m: newRing[int64](n),
	}
}

// prime puts every stage into its steady state for a constant input x.
func (f *filter) prime(x int32) {
	f.lowStep, f.sumLow = 0, int64(x)*f.lengths.low*f.lengths.low
	f.sumHigh = f.sumLow * f.high
	f.sumSquare, f.n = 0, 0
	f.x.fill(x)
	f.low.fill(f.sumLow)
	f.b.fill(0)
	f.d.fill(0)
	f.m.fill(0)
}

// put takes samples in microvolts, |x| <= maxInput. They must be at most f.confirm, and must not
// cross the end of the rings. Each stage has its own loop, so that its variables fit the registers.
func (f *filter) put(samples ...int32) {
	if f.n == 0 {
		f.prime(samples[0])
	}
	at, n := f.n, len(samples)
	copy(f.x.part(at, n), samples)
	f.x.mirror(at, n)
	f.lowPass(f.low.part(at, n), samples, f.x.part(at-f.lengths.low, n), f.x.part(at-2*f.lengths.low, n))
	f.low.mirror(at, n)
	f.highPass(f.b.part(at, n), f.low.part(at, n), f.low.part(at-f.high, n), f.low.part(at-f.high/2, n))
	f.b.mirror(at, n)
	unknown := min(max(4*f.k-at, 0), int64(n)) // their slope stays 0, as it was primed
	f.differentiate(at+unknown, n-int(unknown))
	f.d.mirror(at, n)
	f.integrate(f.m.part(at, n), f.d.part(at, n), f.d.part(at-f.window, n))
	f.m.mirror(at, n)
	f.n += int64(n)
}

// lowPass applies both boxcars: y(n) = 2y(n-1) - y(n-2) + x(n) - 2x(n-L) + x(n-2L).
func (f *filter) lowPass(low []int64, x0, x1, x2 []int32) {
	x0, x1, x2 = x0[:len(low)], x1[:len(low)], x2[:len(low)]
	step, sum := f.lowStep, f.sumLow
	for i := range low {
		step += int64(x0[i] - 2*x1[i] + x2[i])
		sum += step
		low[i] = sum
	}
	f.lowStep, f.sumLow = step, sum
}

// highPass subtracts a moving mean from the sample in its middle. The result is that of divRound
// by the gain: multiplying by the inverse is exact for a dividend below 2^64/gain, and gain is
// below 2^21.
func (f *filter) highPass(b []int32, enter, leave, middle []int64) {
	enter, leave, middle = enter[:len(b)], leave[:len(b)], middle[:len(b)]
	sum, top := f.sumHigh, uint64(0)
	for i := range b {
		sum += enter[i] - leave[i]
		v := f.high*middle[i] - sum
		sign := v >> 63
		q, _ := bits.Mul64(uint64(min(8*((v^sign)-sign)+f.half, f.limit)), f.inverse)
		b[i], top = int32((int64(q)^sign)-sign), max(top, q)
	}
	f.sumHigh, f.topB = sum, int64(top)
}

// differentiate writes the slopes of n samples.
func (f *filter) differentiate(at int64, n int) {
	d := f.d.part(at, n)
	b0, b1, b3, b4 := f.b.part(at, n), f.b.part(at-f.k, n), f.b.part(at-3*f.k, n), f.b.part(at-4*f.k, n)
	top := int32(0)
	for i := range d {
		slope := b0[i] + 2*(b1[i]-b3[i]) - b4[i]
		d[i], top = slope, max(top, slope, -slope)
	}
	f.topD = int64(top)
}

// integrate writes the sums of the squares in a window that slopes enter and leave.
func (f *filter) integrate(m []int64, enter, leave []int32) {
	enter, leave = enter[:len(m)], leave[:len(m)]
	sum, top := f.sumSquare, int64(0)
	for i := range m {
		sum += int64(enter[i]-leave[i]) * int64(enter[i]+leave[i])
		m[i], top = sum, max(top, sum)
	}
	f.sumSquare, f.topM = sum, top
}

// divRound divides and rounds to nearest, halves away from zero; den > 0.
func divRound(num, den int64) int64 {
	if num < 0 {
		return -((-num + den/2) / den)
	}
	return (num + den/2) / den
}

// Microvolts converts a count. The product is below 2^55.
func (c *Config) Microvolts(count int32) int32 {
	return microvolts(count, c.NanovoltPerCount)
}

// microvolts returns divRound(count*nanovoltPerCount, 1000), limited to ±maxInput. That plain form
// would cost the detector a few per cent. This one counts from -maxInput, so that one comparison
// checks both limits, and 32 unsigned bits suffice to divide.
func microvolts(count int32, nanovoltPerCount int64) int32 {
	nv := int64(count) * nanovoltPerCount
	raised := uint64(nv + (nv >> 63) + 500 + 1000*maxInput) // the sign rounds halves away from zero
	if raised > 2000*maxInput {
		return int32(nv>>63|1) * maxInput
	}
	return int32(uint32(raised/8)/125) - maxInput
}

// toMicrovolts converts counts.
func toMicrovolts(out, counts []int32, nanovoltPerCount int64) {
	out = out[:len(counts)]
	for i, count := range counts {
		out[i] = microvolts(count, nanovoltPerCount)
	}
}
