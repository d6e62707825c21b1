package table

import (
	"math"
	"slices"
	"strings"

	check "statnet/ecg/plausible"
)

// questionHeader compares a guess with the lines above the data. A sampling rate declares no content,
// because lists of intervals often name that of their recorder. It is a reason for doubt.
func (r *reading) questionHeader(h hints) {
	if r.labelled || r.hasUnit || r.kind == asTimes || h.declares() {
		return
	}
	other := h.above.namesOther() && len(h.measured) == 1
	intervals := r.kind == asIntervals && !r.confirmed
	pulse := hasWord([]string{h.above.signal}, "ppg bvp pleth abp art bp") // whose intervals a list may hold
	switch {
	case other && intervals && h.rate() > 0 && !pulse:
		r.requireConfirmation("column %d: the file says that it holds samples of another signal (%s)", r.column(), strings.ToUpper(h.above.signal))
	case other && (intervals || r.kind == asVoltages):
		r.doubt("the file labels its numbers as another signal (%s)", strings.ToUpper(h.above.signal))
	case intervals && h.rate() > 0:
		r.doubt("nothing declares these numbers as RR intervals, and they have a sampling rate of %.6g Hz; they may be samples of another signal", h.rate())
	case intervals && h.above.unit.volts():
		r.doubt("nothing declares these numbers as RR intervals, and the lines above them name %s; they may be samples", h.above.unit.name())
	}
}

// questionIntervals compares intervals with their heading and the neighbouring columns. The check
// of the whole file cannot do that, because it sees only one series.
func (r *reading) questionIntervals(h hints, sampled, summarised func() bool) {
	c := &r.values
	if r.kind != asIntervals || h.chosen || !r.fits {
		return
	}
	if !h.declares() {
		r.questionStatistics(h, summarised)
	}
	switch guessed := !r.labelled && !r.confirmed && !h.declares(); {
	case !r.labelled && len(h.measured) > 0 && len(c.steps()) >= 4 && c.rises():
		r.requireConfirmation("column %d: its numbers never fall, unlike those of another column", r.column())
	case guessed && c.stepsEvenly():
		r.requireConfirmation("column %d: its numbers change by equal steps, as a counter does", r.column())
	case guessed && len(h.measured) > 1 && sampled():
		r.requireConfirmation("column %d: its numbers lie in the range of intervals, but the table holds sampled signals", r.column())
	}
}

// stepsEvenly reports whether five or more numbers rise or fall by a constant
// step.
func (c *column) stepsEvenly() bool {
	s := sorted(c.steps())
	return len(s) >= 4 && s[0] != 0 && s[len(s)-1]-s[0] <= 1e-6*math.Abs(s[0])
}

// holdSamples reports whether the columns hold sampled signals rather than one
// row per beat: one has QRS complexes, or several swing below zero, as the axes
// of an accelerometer do.
func holdSamples(columns []*column) bool {
	signed := 0
	for _, c := range columns {
		v := sorted(c.sample)
		if len(v) < 2*minRate {
			continue
		}
		if quantile(v, 0.1) < 0 {
			signed++
		}
		intervals := check.NewIntervals()
		for _, x := range c.sample {
			if !math.IsNaN(x) {
				intervals.Add(int32(1000 + 1000*(float64(x/2)-float64(v[0]/2))/(float64(v[len(v)-1]/2)-float64(v[0]/2)))) // any unit, moved into the range of intervals
			}
		}
		if signed > 1 || intervals.Finding() == check.Complexes {
			return true
		}
	}
	return false
}

// areSeparateSeries reports whether the columns do not continue each other: a
// number resembles the one below it much more than the one beside it.
func areSeparateSeries(parts []*column) bool {
	if slices.ContainsFunc(parts, func(c *column) bool { return c.packed() || c.padded() }) {
		return false
	}
	var beside, below float64
	rows := 0
	for ; !slices.ContainsFunc(parts, func(c *column) bool { return rows+1 >= len(c.sample) || math.IsNaN(c.sample[rows]+c.sample[rows+1]) }); rows++ {
		for i, c := range parts {
			beside += math.Abs(c.sample[rows] - parts[(i+1)%len(parts)].sample[rows+(i+1)/len(parts)])
			below += math.Abs(c.sample[rows] - c.sample[rows+1])
		}
	}
	limit := 4.0 // breathing may repeat from row to row of a wide table, and few rows agree by chance
	if len(parts) <= 3 && rows >= 20 {
		limit = 1.5
	}
	constant := slices.ContainsFunc(parts, func(c *column) bool { return c.distinct() == 1 })
	// A column that only moves in one direction, such as an altitude, is a quantity of its own.
	drifts := rows >= 6 && len(parts) <= 3 && slices.ContainsFunc(parts, (*column).isMonotonic) && beside > below
	return rows >= 3 && (beside > limit*below || constant || drifts || differInScale(parts))
}

// differInScale reports whether the columns' medians are too far apart to be
// intervals of one heart, such as heart rates beside milliseconds. It ignores
// columns of zeros, which are padding.
func differInScale(columns []*column) bool {
	least, most := math.Inf(1), 0.0
	for _, c := range columns {
		if typical := quantile(sorted(c.sample), 0.5); typical > 0 {
			least, most = min(least, typical), max(most, typical)
		}
	}
	return most > 5*least
}

// isMonotonic reports whether the numbers never rise or never fall.
func (c *column) isMonotonic() bool {
	s := sorted(c.steps())
	return len(s) > 0 && (s[0] >= 0 || s[len(s)-1] <= 0)
}

// padded reports whether zeros pad the rows that have fewer intervals.
func (c *column) padded() bool { return quantile(sorted(c.sample), 0.1) == 0 && c.distinct() > 10 }

func (c *column) distinct() int { return len(slices.Compact(sorted(c.sample))) }

// repeats reports whether another reading has the same intervals, in any unit.
func (r *reading) repeats(other *reading) bool {
	a, b, n := &r.values, &other.values, 0
	for i, v := range a.sample[:min(len(a.sample), len(b.sample))] {
		if math.Abs(float64(v*a.scale)-float64(b.sample[i]*b.scale)) <= 1.6e6 {
			n++
		}
	}
	return r.kind == asIntervals && a.places[0] != b.places[0] && 10*n > 9*len(sorted(a.sample))
}
