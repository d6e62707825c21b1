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
func (s stamp) lag(period float64) float64 { return s.at - float64(s.row*period) }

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

// fitFromBelow splits stamps at their gaps, and fits parallel lines below the parts. Finding the gaps takes
// a period, and one that is too long hides them. Each round therefore starts a share below the last estimate.
func fitFromBelow(stamps []stamp, guess float64, shares ...float64) periodFit {
	best := periodFit{period: guess}
	for _, below := range shares {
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
	return periodFit{period: period, delay: delay, parts: parts, rows: rows, margin: 2 * delay * math.Sqrt(float64(len(parts))) / rows}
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
	rises, noise := risesOfFloor(stamps, period)
	usual, spread := medianAndSpread(rises)
	limit, size := usual+float64(6*spread)+noise, usualSize(stamps)
	isGap := func(i int) bool {
		if isFull := stamps[i+1].row-stamps[i].row > size-2; isFull && size > 1 {
			return rises[i] > max(limit, usual+float64(size*period/2)) // packets are lost whole
		}
		return rises[i] > limit
	}
	var cuts, others []int
	for i, rise := range rises {
		if isGap(i) {
			cuts = append(cuts, i)
		} else if !math.IsNaN(rise) {
			others = append(others, i)
		}
	}
	if extra > 0 && extra < len(others) {
		slices.SortFunc(others, func(a, b int) int { return cmp.Compare(rises[b], rises[a]) })
		cuts = slices.Sorted(slices.Values(append(cuts, others[:extra]...)))
	}
	from := 0
	for _, i := range cuts {
		parts, from = append(parts, stamps[from:i+1]), i+1
	}
	return append(parts, stamps[from:])
}

// risesOfFloor returns by how much the least lag of the remaining stamps rises behind each one, or NaN for
// a stamp above that floor. noise is the rise that jitter and rounding explain.
func risesOfFloor(stamps []stamp, period float64) (rises []float64, noise float64) {
	rises, steps := make([]float64, len(stamps)-1), make([]float64, len(stamps)-1)
	floor, back := stamps[len(rises)].lag(period), 0.0
	for i := len(rises) - 1; i >= 0; i-- {
		if rises[i] = floor - stamps[i].lag(period); rises[i] < 0 {
			rises[i] = math.NaN()
		}
		steps[i] = stamps[i+1].lag(period) - stamps[i].lag(period)
		floor, back = min(floor, stamps[i].lag(period)), max(back, stamps[i].at-stamps[i+1].at)
	}
	_, jitter := medianAndSpread(steps)
	if noise = float64(2*jitter) + float64(2*back) + float64(period/2); areInBunches(stamps) {
		noise += period // a bunch has a sample more or less by chance
	}
	return rises, noise
}

// usualSize returns the median number of samples from a stamp to the next.
func usualSize(stamps []stamp) float64 {
	var sizes []float64
	for i, s := range stamps[1:] {
		sizes = append(sizes, s.row-stamps[i].row)
	}
	return quantile(sorted(sizes), 0.49)
}

func areInBunches(stamps []stamp) bool {
	return stamps[len(stamps)-1].row-stamps[0].row > 1.2*float64(len(stamps)-1)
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
