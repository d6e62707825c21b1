package ecg

import "math/bits"

// A ten-second window has bad quality if two of three signal quality indices
// say so. These limits flag half of the beats detected in the ventricular
// flutter of MIT-BIH record 207, and one in a thousand other beats.
const (
	qualitySeconds = 10
	qualityEvents  = 64 // beats of 11 s, at most one per 200 ms
	kurtosisMin    = 5  // of the filtered signal; noise has 3, a sine 1.5
	kurtosisClip   = 4095
)

// qualityCheck rates each ten-second window by three indices: agreement with a
// second, cruder detector, kurtosis, and the plausibility of its intervals.
//
// The rating is made one second after the window ends and applies to the beats
// detected until the next rating. No beat is delayed or removed.
type qualityCheck struct {
	bad     bool
	from    int64 // first sample of the window
	seconds int64 // complete seconds since from

	slope     maxima // of |d|
	limit     int64  // half the slope that three of eight seconds reach; 0 while unknown
	lastSteep int64
	beats     events
	steeps    events
	sum2      int64 // of (b/8)^2 over the window
	sum4      int64 // of (b/8)^4
	count     int64
}

// events is a bounded list of sample indices, rising.
type events struct {
	at [qualityEvents]int64
	n  int
}

func (e *events) add(i int64) {
	if e.n < qualityEvents {
		e.at[e.n] = i
		e.n++
	}
}

// dropBefore removes the events before sample i.
func (e *events) dropBefore(i int64) {
	k := 0
	for k < e.n && e.at[k] < i {
		k++
	}
	e.n = copy(e.at[:], e.at[k:e.n])
}

// begin resets the check; the next window starts at sample n.
func (j *qualityCheck) begin(n int64) { *j = qualityCheck{from: n, lastSteep: n} }

// put processes the newest samples.
func (j *qualityCheck) put(f *filter, samples int) {
	first := f.n - int64(samples)
	if j.seconds < qualitySeconds {
		j.addPowers(f.b.part(first, samples))
	}
	if j.limit == 0 || f.topD <= j.limit || 4*(f.n-1-j.lastSteep) <= f.second {
		return
	}
	for i, d := range f.d.part(first, samples) {
		if abs(int64(d)) <= j.limit {
			continue
		}
		if n := first + int64(i); 4*(n-j.lastSteep) > f.second {
			j.lastSteep = n
			j.steeps.add(max(n-2*f.k-f.delay, 0))
		}
	}
}

// addPowers adds samples of the filtered signal to the sums of the kurtosis.
func (j *qualityCheck) addPowers(samples []int32) {
	sum2, sum4 := j.sum2, j.sum4
	for _, b := range samples {
		v := int64(b / 8)
		v = min(v*v, kurtosisClip*kurtosisClip)
		sum2, sum4 = sum2+v, sum4+v*v
	}
	j.sum2, j.sum4, j.count = sum2, sum4, j.count+int64(len(samples))
}

// endSecond completes a second whose largest |d| was top, and rates the window
// if it is due.
func (j *qualityCheck) endSecond(f *filter, top int64) {
	j.slope.add(top)
	j.limit = j.slope.largest(3) / 2
	j.seconds++
	if j.seconds <= qualitySeconds {
		return
	}
	to := j.from + qualitySeconds*f.second
	votes := 0
	for _, sign := range []bool{j.detectorsDisagree(f, to), j.lowKurtosis(), j.implausibleIntervals(f, to)} {
		if sign {
			votes++
		}
	}
	j.bad = votes >= 2
	j.beats.dropBefore(to)
	j.steeps.dropBefore(to)
	j.from, j.seconds = to, 1
	j.sum2, j.sum4, j.count = 0, 0, 0
}

// detectorsDisagree reports whether fewer than 80 % of the two detectors' beats
// before sample to match within 150 ms.
func (j *qualityCheck) detectorsDisagree(f *filter, to int64) bool {
	a, b := j.beats.before(to), j.steeps.before(to)
	if len(a)+len(b) == 0 {
		return false
	}
	matched, i, k := 0, 0, 0
	for i < len(a) && k < len(b) {
		switch diff := a[i] - b[k]; {
		case 1000*abs(diff) <= 150*f.second:
			matched, i, k = matched+1, i+1, k+1
		case diff < 0:
			i++
		default:
			k++
		}
	}
	return 10*2*matched < 8*(len(a)+len(b))
}

func (e *events) before(to int64) []int64 {
	k := e.n
	for k > 0 && e.at[k-1] >= to {
		k--
	}
	return e.at[:k]
}

// lowKurtosis reports whether the kurtosis is below 5, by evaluating n*sum4 <
// 5*sum2^2 in 128 bits.
func (j *qualityCheck) lowKurtosis() bool {
	if j.sum2 == 0 {
		return false
	}
	h4, l4 := bits.Mul64(uint64(j.count), uint64(j.sum4))
	h2, l2 := bits.Mul64(uint64(j.sum2), uint64(j.sum2))
	carry, l2k := bits.Mul64(l2, kurtosisMin)
	h2 = h2*kurtosisMin + carry // sum2 < 2^38: the square has 76 bits
	return h4 < h2 || h4 == h2 && l4 < l2k
}

// implausibleIntervals reports whether fewer than 80 % of the window's
// intervals lie in [300, 4500] ms.
func (j *qualityCheck) implausibleIntervals(f *filter, to int64) bool {
	b := j.beats.before(to)
	good := 0
	for i := 1; i < len(b); i++ {
		if rr := 1000 * (b[i] - b[i-1]); rr >= 300*f.second && rr <= 4500*f.second {
			good++
		}
	}
	return len(b) > 1 && 10*good < 8*(len(b)-1)
}
