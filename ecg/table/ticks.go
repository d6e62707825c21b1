package table

import (
	"math"
	"regexp"
	"slices"
	"strings"
)

// Units of intervals that count the ticks of a device's clock.
const (
	ticks  unit = "1/1024s" // as Bluetooth and ANT+ straps send them
	counts unit = "samples" // at the sampling rate
)

// fraction matches "s/256", "1/256 s", "[1/256]" and "256ths".
var fraction = regexp.MustCompile(`(?i)(?:^|[^a-z0-9])(?:s(?:e[ck][a-z]*)? ?/ ?([1-9]\d{1,5})\b|1 ?[/_] ?([1-9]\d{1,5})[ _]?(?:s\b|se[ck]|th)|[\[(]1/([1-9]\d{1,5})[\])]|([1-9]\d{1,5})ths)`)

// fractionIn returns the fraction of a second that text names as a unit, or "".
func fractionIn(text string) unit {
	m := fraction.FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	return unit("1/" + strings.Join(m[1:], "") + "s")
}

// size returns the nanoseconds or microvolts of a unit, and 0 if a rate decides them.
func (u unit) size() float64 {
	if n, ok := strings.CutPrefix(string(u), "1/"); ok {
		return 1e9 / parseDecimal(strings.TrimSuffix(n, "s"))
	}
	return unitSize[u]
}

// spelt returns the name of a unit in a sentence.
func (u unit) spelt() string {
	switch {
	case strings.HasPrefix(string(u), "1/"):
		return strings.TrimSuffix(string(u), "s") + " s"
	case u == counts:
		return "samples"
	}
	return u.name()
}

// countsTicks reports whether intervals that were read as milliseconds are 1.024 times as
// long as the times beside them, or as the same intervals in another column.
func (r *reading) countsTicks(h hints) bool {
	if !allIntegers(r.values.sample) {
		return false
	}
	if ratio, margin := r.coverage(); r.confirmed && margin < 0.008 && math.Abs(ratio-1.024) < margin+0.002 {
		return true
	}
	return slices.ContainsFunc(h.measured, func(other *column) bool {
		n := 0
		for i, v := range r.values.sample[:min(len(r.values.sample), len(other.sample))] {
			if w := other.sample[i]; v > 0 && (math.Abs(v-float64(1.024*w)) <= 1.6 || math.Abs(v-float64(1024*w)) <= 1.6) {
				n++
			}
		}
		return 10*n > 9*len(sorted(r.values.sample))
	})
}

// coverage returns the sum of the intervals divided by the time that passes beside them,
// without gaps, and how far irregular times may have moved that ratio. Both are NaN without times.
func (r *reading) coverage() (ratio, margin float64) {
	if r.times == nil {
		return math.NaN(), math.NaN()
	}
	var total, elapsed, sum, jitter float64
	last, runs := math.NaN(), 1.0
	for i, at := range r.times.sample {
		if v := r.values.sample[i]; v == v {
			sum += float64(v * r.values.scale)
		}
		if at != at || i+1 < len(r.times.sample) && r.times.sample[i+1] == at {
			continue
		}
		if d := float64((at - last) * r.times.scale); math.Abs(d-sum) > late*1e3 {
			runs++
		} else if d == d {
			total, elapsed, jitter = total+sum, elapsed+d, max(jitter, math.Abs(d-sum)-float64(0.025*sum))
		}
		last, sum = at, 0
	}
	return total / elapsed, runs * jitter / elapsed
}

// misfit returns the absolute log ratio of the intervals' sum to the elapsed
// time, or +Inf if the timestamps do not confirm the reading.
func (r *reading) misfit() float64 {
	if ratio, _ := r.coverage(); r.confirmed {
		return math.Abs(math.Log(ratio))
	}
	return math.Inf(1)
}
