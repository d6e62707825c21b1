package ecg

import "math"

// The sampling rates that a [Line] takes, in hertz, both inclusive. The detector itself takes at most 1,000 Hz.
const (
	MinRateHz = 100
	MaxRateHz = 2048
)

// DetectorRate returns the rate at which a [Line] passes samples to the detector and to Sink.Samples.
// Both rates are in thousandths of a hertz.
func DetectorRate(rateMilliHz int64) int64 { return divRound(rateMilliHz, decimation(rateMilliHz)) }

// decimation returns the decimation factor for a source. It is a power of two,
// so that common rates stay whole numbers, and 1 for an unsupported rate.
func decimation(rateMilliHz int64) int64 {
	switch {
	case rateMilliHz <= 1_000_000 || rateMilliHz > MaxRateHz*1000:
		return 1
	case rateMilliHz <= 2_000_000:
		return 2
	}
	return 4
}

// The anti-aliasing filter is a sinc under a Blackman window (Oppenheim and Schafer, Discrete-Time
// Signal Processing, section 7.5). It is flat to 0.1 % up to a quarter of the output rate, at least
// 125 Hz, and attenuates by 70 dB from half of the output rate on.
const (
	aliasCutoff = 0.375   // of the output rate
	aliasReach  = 12      // output samples on each side
	aliasUnit   = 1 << 20 // sum of the taps
	aliasRing   = 128     // a power of two above the number of taps
)

// decimator low-passes a segment and keeps every factor-th sample. The filter is symmetric, so output
// k lies exactly at input k*factor. The first and the last sample are repeated beyond the segment.
type decimator struct {
	factor int64
	taps   []int64 // from the centre outwards
	ring   [aliasRing]int32
	n      int64 // samples of the segment so far
}

func newDecimator(factor int64) *decimator {
	d := &decimator{factor: factor, taps: make([]int64, aliasReach*factor)}
	d.taps[0] = aliasUnit // less all others, so that a constant passes unchanged
	for i := 1; i < len(d.taps); i++ {
		x := math.Pi * float64(i)
		w := x / float64(len(d.taps))
		window := 0.42 + float64(0.5*math.Cos(w)) + float64(0.08*math.Cos(2*w))
		d.taps[i] = int64(math.Round(aliasUnit * window * math.Sin(2*aliasCutoff*x/float64(factor)) / x))
		d.taps[0] -= 2 * d.taps[i]
	}
	return d
}

// delay is the number of samples that must follow one before its output is known.
func (d *decimator) delay() int64 { return int64(len(d.taps) - 1) }

func (d *decimator) at(i int64) int32 { return d.ring[i&(aliasRing-1)] }

// put takes the next sample. It returns the sample of the segment whose output is now due, or -1.
func (d *decimator) put(count int32) (due int64) {
	if d.n == 0 {
		for i := range d.ring {
			d.ring[i] = count
		}
	}
	d.ring[d.n&(aliasRing-1)] = count
	due = d.n - d.delay()
	d.n++
	if due < 0 || due%d.factor != 0 {
		return -1
	}
	return due
}

// output returns the filtered sample that put has just reported as due. A sample at a rail stays
// there and no other reaches one, because the detector recognises saturation by the exact count.
func (d *decimator) output(due int64, cfg *Config) int32 {
	centre := d.at(due)
	low, high := int64(math.MinInt32), int64(math.MaxInt32)
	if cfg.RailLow != cfg.RailHigh {
		if centre <= cfg.RailLow || centre >= cfg.RailHigh {
			return centre
		}
		low, high = int64(cfg.RailLow)+1, int64(cfg.RailHigh)-1
	}
	sum := d.taps[0] * int64(centre)
	for i := int64(1); i < int64(len(d.taps)); i++ {
		sum += d.taps[i] * (int64(d.at(due-i)) + int64(d.at(due+i)))
	}
	return int32(min(max(divRound(sum, aliasUnit), low), high))
}
