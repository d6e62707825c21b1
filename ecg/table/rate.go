package table

import (
	"math"
	"slices"
)

// rate returns the sampling rate that these timestamps imply, or 0 if they
// imply none. Many samples may share a timestamp, such as all those of one
// second.
func (c *column) rate() float64 {
	periods, steady := c.periods()
	if !steady {
		return 0
	}
	typical, sum, n := quantile(periods, 0.5), 0.0, 0.0
	for _, p := range periods {
		if math.Abs(p-typical) < 0.03*typical {
			sum, n = sum+p, n+1
		}
	}
	units := []unit{"s", "ms", "us", "ns", "d"}
	if i := slices.IndexFunc(units, c.isDate); c.unit != "" {
		units = []unit{c.unit}
	} else if i >= 0 && !(units[i] == "d" && allIntegers(c.sample)) { // whole days are no times of samples
		units = units[i : i+1]
	} else if !c.hasEvenSteps() {
		units = units[:1] // or they are those of heartbeats
	}
	for _, u := range units {
		hz := 1e9 * n / (sum * unitSize[u])
		if !(hz >= 0.99*minRate && hz <= 1.01*maxRate) {
			continue
		}
		c.unit, c.scale = u, unitSize[u]
		if near := math.Round(hz); math.Abs(near-hz) < 0.0005*hz {
			return near
		}
		return hz
	}
	return 0
}

// periods returns the sample periods, sorted. steady is false if the timestamps
// are packet arrival times that vary too much to give a rate.
func (c *column) periods() (_ []float64, steady bool) {
	var times, rows []float64 // where the time changes
	for i, at := range c.sample {
		if n := len(times); at == at && (n == 0 || at != times[n-1]) {
			times, rows = append(times, at), append(rows, float64(i))
		}
	}
	if len(rows) > 2 && rows[1] > rows[0]+1 {
		times, rows = times[1:], rows[1:] // there were more before the first row
	}
	// Timestamps are rounded and some are missing. Averaging over a few rows
	// hides both.
	periods := periodsOf(times, rows, min(32, len(times)/16+1))
	if len(c.sample) == len(c.rows) {
		return periods, true
	}
	if single := periodsOf(times, rows, 1); periodsAgree(single) {
		return single, true // many packets may be missing
	}
	return periods, quantile(periods, 0.6)-quantile(periods, 0.1) < 0.02*quantile(periods, 0.5)
}

// periodsOf returns the sample periods, each averaged over few timestamps,
// sorted.
func periodsOf(times, rows []float64, few int) (periods []float64) {
	for i := few; i < len(times); i++ {
		periods = append(periods, (times[i]-times[i-few])/(rows[i]-rows[i-few]))
	}
	slices.Sort(periods)
	return periods
}

// periodsAgree reports whether sorted periods agree within 1 %, except where
// whole packets are missing.
func periodsAgree(periods []float64) bool {
	typical := quantile(periods, 0.5)
	return !slices.ContainsFunc(periods, func(p float64) bool { return math.Abs(p-typical) > 0.01*typical && p < 1.9*typical })
}
