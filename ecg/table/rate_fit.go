package table

import (
	"cmp"
	"math"
	"slices"
)

// periodFit is an estimate of the time from a sample to the next, in the unit of the stamps.
type periodFit struct {
	period float64
	margin float64   // by which it may be off
	delay  float64   // the mean height of the stamps above the line
	parts  [][]stamp // between the gaps
	rows   float64   // that the parts span
}

// isUsable reports whether the fit is close enough to compare with a declared rate.
func (f periodFit) isUsable() bool { return f.period > 0 && f.margin <= rateTolerance*f.period }

// rateHz returns the sampling rate, as a customary or a whole number if the margin allows one.
func (f periodFit) rateHz(unitsPerSecond float64) float64 {
	hz, share := unitsPerSecond/f.period, f.margin/f.period
	if near := nearestCustomary(hz); math.Abs(hz/near-1) <= max(share, wholeRate) {
		return near
	}
	return roundRate(hz)
}

// customaryRates are those of ECG recorders and of their converters, in hertz.
var customaryRates = []float64{100, 120, 125, 128, 130, 150, 160, 200, 240, 250, 256, 300, 320, 360, 400, 500, 512, 600, 720, 800, 1000, 1024, 1200, 2000, 2048}

func nearestCustomary(hz float64) float64 {
	return slices.MinFunc(customaryRates, func(a, b float64) int { return cmp.Compare(math.Abs(a-hz), math.Abs(b-hz)) })
}

// sensorError is the share by which a sensor's rate may differ from the nominal one.
const sensorError = 0.003

// isAbout reports whether a rate is that of a sensor with a nominal rate. It may hardly be lower,
// because that is what lost samples look like.
func isAbout(hz, nominal float64) bool {
	return hz >= (1-wholeRate)*nominal && hz <= (1+sensorError)*nominal
}

// minStamps is the least number of bunches that give a period.
const minStamps = 5

// periodFits are the two explanations of stamps whose lag rises in regular small steps. Either samples
// are lost there, or the stamps wait for a tick, such as that of a coarse clock or of a Bluetooth link.
type periodFits struct {
	withLosses periodFit
	withTicks  periodFit // zero unless ticks explain the stamps
	tick       float64   // the usual step
	inBunches  bool
}

// fitStamps estimates the period from stamps that may be late, with samples missing between them.
func fitStamps(stamps []stamp) (f periodFits) {
	if len(stamps) < minStamps {
		return f
	}
	f.withLosses = fitFromBelow(stamps, roughPeriod(stamps), 0.5, 0.2, 0.05, 0.01, 0.002)
	parts, period := f.withLosses.parts, f.withLosses.period
	if len(parts) < 3 {
		return f
	}
	var rises []float64
	for i, part := range parts[1:] {
		rises = append(rises, leastLate(part, period).lag(period)-leastLate(parts[i], period).lag(period))
	}
	f.tick, f.inBunches = quantile(sorted(rises), 0.49), areInBunches(stamps)
	joined := [][]stamp{slices.Clone(parts[0])}
	for i, part := range parts[1:] {
		if rises[i] > 1.5*f.tick {
			joined = append(joined, nil)
		}
		joined[len(joined)-1] = append(joined[len(joined)-1], part...)
	}
	fit := fitParts(joined, period)
	if among := fitFromBelow(stamps, fit.period, 0.005, 0.002); 2*len(among.parts) <= len(parts) && among.delay < 0.7*fit.delay {
		fit = among // some steps are losses all the same
	}
	if 2*len(fit.parts) <= len(parts) && fit.delay <= f.withLosses.delay+f.tick {
		f.withTicks = fit
	}
	return f
}

// choose returns the explanation whose rate is closer to the declared one or, if that is 0, to a
// customary one. Many slight steps are ticks in any case, because the mean rate then times every beat well.
func (f periodFits) choose(unitsPerSecond, declaredHz float64) periodFit {
	off := func(fit periodFit) float64 {
		hz := unitsPerSecond / fit.period
		return max(math.Abs(hz/cmp.Or(declaredHz, nearestCustomary(hz))-1)-fit.margin/fit.period, wholeRate)
	}
	const (
		longestTick = 100_000 // microseconds
		frequent    = 250     // samples from a step to the next
		many        = 6       // steps, which are unlikely to be regular by chance
	)
	tick, steps := f.tick*1e6/unitsPerSecond, float64(len(f.withLosses.parts)-1)
	areFrequent := f.withLosses.rows < frequent*steps
	areExact := f.withLosses.delay < f.withLosses.period/50
	switch {
	case !f.withTicks.isUsable(), tick > longestTick:
		return f.withLosses
	case areFrequent && tick <= slight, areFrequent && f.inBunches && tick <= 2*slight:
		return f.withTicks
	case !f.inBunches, off(f.withTicks) > sensorError:
		return f.withLosses
	case off(f.withTicks) < off(f.withLosses):
		return f.withTicks
	case off(f.withTicks) == off(f.withLosses) && steps >= many && !areExact:
		return f.withTicks
	}
	return f.withLosses
}
