package table

import (
	"cmp"
	"math"
	"slices"
)

// stamp is the time of a sample.
type stamp struct {
	row float64 // the samples before it
	at  float64
}

// lag returns the time less the duration of the samples before it.
func (s stamp) lag(period float64) float64 { return s.at - s.row*period }

// periodFit is an estimate of the time from a sample to the next, in the unit of the stamps.
type periodFit struct {
	period float64
	margin float64 // by which it may be off
	delay  float64 // the mean height of the stamps above the line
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

// isAbout reports whether a rate is that of a sensor with a nominal rate. It may hardly be lower,
// because that is what lost samples look like.
func isAbout(hz, nominal float64) bool { return hz >= (1-wholeRate)*nominal && hz <= 1.003*nominal }

// minStamps is the least number of bunches that give a period.
const minStamps = 5

// fitStamps estimates the period from stamps that may be late, with samples missing between them. It
// splits them at the gaps, and fits parallel lines below the parts. Finding the gaps takes a period,
// and one that is too long hides them, so each round starts a little below the last estimate.
func fitStamps(stamps []stamp) periodFit {
	if len(stamps) < minStamps {
		return periodFit{}
	}
	best := periodFit{period: roughPeriod(stamps)}
	for _, below := range []float64{0.5, 0.2, 0.05, 0.01, 0.002} {
		best = fitParts(splitAtGaps(stamps, best.period*(1-below), 0), best.period)
	}
	// A gap that jitter has hidden tilts the line, so that the stamps lie much higher above it.
	for extra := 1; extra <= 3; extra++ {
		if fit := fitParts(splitAtGaps(stamps, 0.99*best.period, extra), best.period); fit.delay < 0.7*best.delay {
			best = fit
		}
	}
	return best
}

func fitParts(parts [][]stamp, guess float64) periodFit {
	period, sum, stamps, rows := slopeBelow(parts, guess), 0.0, 0.0, 0.0
	for _, part := range parts {
		floor := leastLate(part, period).lag(period)
		for _, s := range part {
			sum, stamps = sum+s.lag(period)-floor, stamps+1
		}
		rows += part[len(part)-1].row - part[0].row
	}
	delay := sum / stamps
	return periodFit{period: period, delay: delay, margin: delay * math.Sqrt(float64(len(parts))) / rows}
}

// roughPeriod returns the median period of a few long steps, which neither bunches nor a few gaps
// distort much.
func roughPeriod(stamps []stamp) float64 {
	const longSteps = 7
	var periods []float64
	for i, n := 0, max((len(stamps)-1)/longSteps, 1); i+n < len(stamps); i += n {
		periods = append(periods, (stamps[i+n].at-stamps[i].at)/(stamps[i+n].row-stamps[i].row))
	}
	return quantile(sorted(periods), 0.49)
}

// splitAtGaps splits stamps where the floor of their lags rises much more than it usually does, and at
// that many of the next largest rises.
func splitAtGaps(stamps []stamp, period float64, extra int) (parts [][]stamp) {
	rises := make([]float64, len(stamps)-1) // behind each stamp; NaN if it is above the floor
	steps := make([]float64, len(rises))
	floor, back := stamps[len(rises)].lag(period), 0.0
	for i := len(rises) - 1; i >= 0; i-- {
		if rises[i] = floor - stamps[i].lag(period); rises[i] < 0 {
			rises[i] = math.NaN()
		}
		steps[i] = stamps[i+1].lag(period) - stamps[i].lag(period)
		floor, back = min(floor, stamps[i].lag(period)), max(back, stamps[i].at-stamps[i+1].at)
	}
	usual, spread := medianAndSpread(rises)
	_, jitter := medianAndSpread(steps)
	limit := usual + 6*spread + 2*jitter + 2*back + period/2
	if lesser := slices.DeleteFunc(sorted(rises), func(rise float64) bool { return rise > limit }); extra > 0 && extra < len(lesser) {
		limit = lesser[len(lesser)-extra-1]
	}
	from := 0
	for i, rise := range rises {
		if rise > limit {
			parts, from = append(parts, stamps[from:i+1]), i+1
		}
	}
	return append(parts, stamps[from:])
}

// medianAndSpread returns the median and its distance from the lower quartile, which gaps do not raise.
func medianAndSpread(values []float64) (median, spread float64) {
	all := sorted(values)
	median = quantile(all, 0.49)
	return median, median - quantile(all, 0.25)
}

// slopeBelow returns the period of the parallel lines that lie as closely as possible below each part,
// within a factor of two of a guess. At that period, the lines touch the parts in their middles.
func slopeBelow(parts [][]stamp, guess float64) float64 {
	low, high := guess/2, 2*guess
	for range 20 {
		period, beyondMiddle := (low+high)/2, 0.0
		for _, part := range parts {
			touching := leastLate(part, period)
			for _, s := range part {
				beyondMiddle += touching.row - s.row
			}
		}
		if beyondMiddle > 0 {
			high = period
		} else {
			low = period
		}
	}
	return (low + high) / 2
}

func leastLate(stamps []stamp, period float64) stamp {
	least := stamps[0]
	for _, s := range stamps[1:] {
		if s.lag(period) < least.lag(period) {
			least = s
		}
	}
	return least
}

// stamps returns the first timestamps, counted from the first.
func (c *column) stamps() (all []stamp) {
	first := slices.IndexFunc(c.sample, func(at float64) bool { return !math.IsNaN(at) })
	for i, at := range c.sample {
		if !math.IsNaN(at) {
			all = append(all, stamp{row: float64(i), at: at - c.sample[first]})
		}
	}
	return all
}

// endsOfBunches returns the last stamp of each run of rows that were stamped together.
func endsOfBunches(stamps []stamp) (ends []stamp) {
	together := roughPeriod(stamps) / 4
	for i := 0; i+1 < len(stamps); i++ { // the last run may be cut off
		if math.Abs(stamps[i+1].at-stamps[i].at) > together {
			ends = append(ends, stamps[i])
		}
	}
	return ends
}
