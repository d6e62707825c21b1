package ecg

// When an electrode slips or an amplifier recovers, the baseline steps, and the
// band-pass filter responds as it does to a QRS complex. The raw signal
// distinguishes the two.
//
//	        ┌────────  and does not come back to the middle for stepHoldMS
//	........│........  middle of the jump
//	────────┘          it stays on this side of the middle for stepHoldMS
//	     stepRiseMS
//
// An equally steep QRS complex ends within 100 ms and a pacing spike within a
// few, while a wide QRS complex is less steep. No candidate in the MIT-BIH test
// records at 360 Hz is classified as a step.
const (
	stepRiseMS = 4
	stepSeekMS = 60  // how far from the filtered peak a jump is sought
	stepHoldMS = 100 // how long the levels before and after it must last
	stepShare  = 10  // a QRS that lasts makes less than 1/10 of its height in a millisecond
)

// isStep reports whether the filtered peak at q is the response to a baseline
// step alone: a jump of at least half the signal's range around it. A step that
// coincides with a QRS complex of its size remains a candidate.
//
// It returns false if the segment does not cover both levels for long enough.
func (f *filter) isStep(q int64) bool {
	c := q - f.delay
	at, jump := f.steepest(max(c-f.seek, 0), c+f.seek, f.rise)
	if jump == 0 || at < f.hold || at+f.rise+f.hold >= f.n {
		return false
	}
	// The ends of both levels rule out most candidates, and spare them the search for the extremes.
	x := func(i int64) int64 { return int64(f.x[i&f.mask]) }
	middle2 := x(at) + x(at+f.rise) // twice the middle
	first, last := x(at-f.hold), x(at+f.rise+f.hold)
	if jump*(middle2-2*first) <= 0 || jump*(2*last-middle2) <= 0 {
		return false
	}
	below, above := f.span(at-f.hold, at), f.span(at+f.rise, at+f.rise+f.hold)
	if jump < 0 {
		below, above = above, below
	}
	moved := max(below.high, above.high) - min(below.low, above.low)
	jump = abs(jump)
	// One sample at 130 Hz lasts 7.7 ms, so there a jump must be 77 % of the
	// range.
	return 2*below.high < middle2 && 2*above.low > middle2 &&
		2*jump >= moved && f.second*jump >= 1000/stepShare*f.rise*moved
}

// steepest returns where in [lo, hi] the raw signal moves most within rise
// samples, the first of equals, and by how much.
func (f *filter) steepest(lo, hi, rise int64) (at, jump int64) {
	n := int(max(min(hi, f.n-1)-rise-lo+1, 0))
	before, after := f.x.part(lo, n), f.x.part(lo+rise, n)
	size := int32(0)
	for i := range before {
		if v := after[i] - before[i]; uint32(v+size) > uint32(2*size) { // |v| > size
			at, jump, size = lo+int64(i), int64(v), max(v, -v)
		}
	}
	return at, jump
}

type span struct{ low, high int64 }

// span returns the extremes of the raw signal in [lo, hi].
func (f *filter) span(lo, hi int64) span {
	low, high := extent(f.x.between(lo, hi))
	return span{int64(low), int64(high)}
}

// extent returns the least and the greatest of one or more values.
func extent(v []int32) (low, high int32) {
	low, high = v[0], v[0]
	for _, x := range v[1:] {
		low, high = min(low, x), max(high, x)
	}
	return low, high
}
