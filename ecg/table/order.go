package table

import (
	"math"
	"slices"
)

// newestFirst reports whether the table's timestamps descend. A column without
// a heading counts as timestamps, rather than a countdown or a changing heart
// rate, only if it holds dates, falls strictly for long, or falls by the sum of
// the intervals.
func newestFirst(columns []*column) (falls bool) {
	rises := slices.ContainsFunc(columns, func(c *column) bool { return c.rises() && !c.isRowCounter() })
	for _, c := range columns {
		steps, down, up := c.steps(), 0, 0
		for _, d := range steps {
			if d < 0 {
				down++
			} else if d > 0 && !(c.isTimeOfDay() && d > microsPerDay/2) { // else back across midnight
				up++
			}
		}
		switch named := c.role == isTime || c.role == isPeak; {
		case named && up > down:
			return false
		case named:
			falls = falls || down > 1 && down >= 9*up || down > 0 && up == 0 && slices.ContainsFunc(columns, (*column).holdsLists)
		case c.role == unknown && up == 0 && down > 2 && slices.Min(steps) != -1 && c.isClockOfAny(columns):
			falls = falls || !slices.ContainsFunc(columns, func(other *column) bool { return other.rises() && !other.isRowCounter() && other.isClockOfAny(columns) })
		case c.role == unknown && !rises && up == 0 && down > 1:
			falls = falls || c.isDate("s") || c.isDate("ms") || down == len(steps) && (down >= 30 || down >= 8 && len(columns) > 1) && slices.Min(steps) != -1
		}
	}
	return falls
}

// isClockOfAny reports whether c keeps the time of the intervals in one of the columns.
func (c *column) isClockOfAny(columns []*column) bool {
	return slices.ContainsFunc(columns, func(other *column) bool { return other != c && c.isClockOf(other) })
}

// isClockOf reports whether, in every row, c is as far from its first value as the intervals
// above add up to. The times may be those at which a strap's messages arrived, once a second.
func (c *column) isClockOf(intervals *column) bool {
	const slack = 1.1e9 // nanoseconds
	typical := quantile(sorted(intervals.sample), 0.5)
	scale := unitOf(typical, "", intervals.unit).size()
	isHeartRate := math.Abs(quantile(sorted(c.sample), 0.5)*typical*scale/60e9-1) < 0.1
	if scale == 0 || isHeartRate || c.packed() || intervals.packed() || len(c.sample) != len(intervals.sample) {
		return false
	}
	return slices.ContainsFunc([]unit{"s", "ms"}, func(u unit) bool {
		sum, elapsed := 0.0, 0.0
		for i, t := range c.sample {
			interval := float64(intervals.sample[i] * scale)
			if elapsed = float64(math.Abs(t-c.sample[0]) * unitSize[u]); !(math.Abs(elapsed-sum) <= slack+interval+float64(0.03*sum)) {
				return false
			}
			sum += interval
		}
		return 2*elapsed > sum
	})
}
