package ecg

import "slices"

// level holds the running estimates of signal peaks and noise peaks (Pan and
// Tompkins, "Adjusting the thresholds").
type level struct{ signal, noise int64 }

// threshold returns TH1 = noise + fraction*(signal-noise), fraction in 1/256.
func (l level) threshold(fraction int32) int64 {
	return l.noise + divRound((l.signal-l.noise)*int64(fraction), 256)
}

// addBeat moves the signal level towards a beat's peak with a weight in 1/256.
// To limit the effect of artefacts, the peak is capped at twice the level or at
// the height that most recent seconds reach, whichever is larger.
func (l *level) addBeat(peak int64, seconds *maxima, weight int32) {
	if peak > 2*l.signal {
		peak = min(peak, max(2*l.signal, seconds.largest(5)))
	}
	updateLevel(&l.signal, peak, weight)
}

// updateLevel moves a level towards peak with a weight in 1/256.
func updateLevel(level *int64, peak int64, weight int32) {
	*level += divRound((peak-*level)*int64(weight), 256)
}

// rrAverages holds the two averages of Pan and Tompkins, "Adjusting the average
// RR interval and rate limits": over the last eight intervals, and over the
// last eight within 92 to 116 % of the second average. Intervals are in
// samples.
type rrAverages struct {
	all, regular   [8]int64
	nAll, nRegular int64 // intervals ever put into each
}

func (r *rrAverages) put(rr int64) {
	r.all[r.nAll%8] = rr
	r.nAll++
	sum, n := sumOf(&r.regular, r.nRegular)
	if r.nRegular < 2 || 100*rr*n >= 92*sum && 100*rr*n <= 116*sum {
		r.regular[r.nRegular%8] = rr
		r.nRegular++
	}
}

// In a fast, wide rhythm the integrated signal of the next beat overtakes a maximum
// within the usual 200 ms, and two beats would become one.
const (
	fastBelowMS   = 450 // mean of the last eight intervals
	fastConfirmMS = 140
)

func (r *rrAverages) isFast(second int64) bool {
	sum, n := sumOf(&r.all, r.nAll)
	return n == 8 && 1000*sum < fastBelowMS*n*second
}

// repeats reports whether rr is within 20 % of the interval back places before
// it.
func (r *rrAverages) repeats(rr, back int64) bool {
	return 5*abs(rr-r.all[(r.nAll+8-back)%8]) <= rr
}

// searchDelay returns factor/256 times the expected interval: the smaller average,
// one second while fewer than two intervals are known.
func (r *rrAverages) searchDelay(factor int32, second int64) int64 {
	if r.nAll < 2 {
		return int64(factor) * second / 256
	}
	sumAll, nAll := sumOf(&r.all, r.nAll)
	sumRegular, nRegular := sumOf(&r.regular, r.nRegular)
	return min(int64(factor)*sumAll/(256*nAll), int64(factor)*sumRegular/(256*nRegular))
}

func sumOf(v *[8]int64, put int64) (sum, n int64) {
	n = min(put, 8)
	for _, x := range v[:n] {
		sum += x
	}
	return sum, n
}

// maxima are the largest values in each of the last eight seconds.
type maxima struct {
	of  [8]int64
	put int64
}

func (m *maxima) add(v int64) { m.of[m.put%8] = v; m.put++ }

// largest returns the k-th largest of the last eight maxima, the same quantile
// if there are fewer, and 0 if there are none. At one beat in four seconds, two
// of the eight contain a beat.
func (m *maxima) largest(k int64) int64 {
	last, n := m.of, min(m.put, 8)
	if n == 0 {
		return 0
	}
	slices.Sort(last[:n])
	return last[n-(k*n+7)/8]
}
