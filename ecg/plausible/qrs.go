package plausible

import (
	"cmp"
	"math"
	"slices"
)

// A QRS complex is a deflection that is brief, stands out and recurs.
const (
	halfWidth = 0.050 // seconds before and after its peak by which a complex has largely returned
	surround  = 0.150 // seconds on either side with which it is compared
	minBrief  = 0.35  // its height over the range of its surroundings; a pulse wave returns more slowly
	minAbove  = 5.0   // its height over the median curvature of the window; noise and sine waves stay below
	minShare  = 0.08  // its height over the range of the window; a ripple on a larger wave stays below
	minAlike  = 0.9   // correlation of two complexes of one heart
	maxPause  = 3.2   // seconds without any deflection; artefacts come in bursts, heartbeats do not

	minSeconds = 2 // a shorter series need not contain two heartbeats
)

// QRS looks for QRS complexes in a series of samples. It is not a beat detector: it only
// establishes that the series is an ECG. One goroutine may use it.
type QRS struct {
	window window
	tally  tally
	broad  tally // see [QRS.Possible]

	narrow bool    // a window has had narrow complexes
	height float64 // of the complexes in the last window that had some
	equal  int     // samples that have repeated the last one
}

// NewQRS returns a check for samples taken at a positive rate.
func NewQRS(rateHz float64) *QRS { return &QRS{window: newWindow(rateHz)} }

// Add takes the next sample, in any unit. The caller leaves out missing samples.
func (q *QRS) Add(sample float64) {
	if q.Established() {
		return
	}
	if q.equal++; sample != q.window.last {
		q.equal = 0
	}
	// A constant stretch is padding or a lead that is off, and says nothing about the rest.
	if w := &q.window; q.equal <= w.perBin*(w.span(minSeconds)+1) && w.add(sample) {
		height := w.heightOfComplexes()
		q.tally.add(height > 0)
		q.narrow = q.narrow || w.complexes(w.deflections) != nil
		q.broad.add(height > 0 || w.complexes(w.broadDeflections) != nil)
		q.height = cmp.Or(height, q.height)
		w.empty()
	}
}

// Height returns the typical height of the QRS complexes in the unit of the samples, or 0 without any.
func (q *QRS) Height() float64 { return cmp.Or(q.height, q.window.heightOfComplexes()) }

// heightOfComplexes returns the median height of narrow or else of wide complexes, or 0 without any.
func (w *window) heightOfComplexes() float64 {
	group := w.complexes(w.deflections)
	if group == nil {
		group = w.complexes(w.wideDeflections)
	}
	var heights []float64
	for _, d := range group { // the most similar deflections may be the T waves, so the range covers the whole beat
		heights = append(heights, extent(w.smoothed[max(d.at-w.span(0.5), 0):d.at+w.span(surround)]))
	}
	return median(heights)
}

// establishing is the number of consecutive windows with complexes that settles the check.
const establishing = 3

// Established reports that further samples cannot change the result, so the caller may stop.
func (q *QRS) Established() bool { return q.tally.longest >= establishing }

// TooShort reports that the samples so far last too briefly to be judged.
func (q *QRS) TooShort() bool { return q.tally.windows == 0 && q.window.seconds() < minSeconds }

// Found reports whether the samples so far contain QRS complexes.
func (q *QRS) Found() bool {
	t := q.tally
	if q.window.heightOfComplexes() > 0 {
		t.add(true)
	}
	return t.holds(establishing)
}

// OnlyWide reports that none of the complexes so far is narrow.
func (q *QRS) OnlyWide() bool { return !q.narrow && q.window.complexes(q.window.deflections) == nil }

// Possible reports whether the samples so far contain what may be wide complexes, or another signal.
func (q *QRS) Possible() bool {
	t := q.broad
	if q.window.complexes(q.window.broadDeflections) != nil {
		t.add(true)
	}
	return t.holds(math.MaxInt)
}

// deflection is a peak of either sign.
type deflection struct {
	at     int // bin
	height float64
}

// complexes returns the largest group of similar deflections, or nil if they do not recur.
func (w *window) complexes(find func(x []float64) []deflection) (group []deflection) {
	if w.seconds() < minSeconds {
		return nil
	}
	x, reach := w.smooth(), w.span(surround)
	all := find(x)
	for _, a := range all {
		similar := slices.DeleteFunc(slices.Clone(all), func(b deflection) bool {
			return a.height > 2*b.height || b.height > 2*a.height ||
				correlation(x[a.at-reach:a.at+reach+1], x[b.at-reach:b.at+reach+1]) < minAlike
		})
		if len(similar) > len(group) {
			group = similar
		}
	}
	if len(group) < 2 || float64(len(group)) < 0.3*min(w.seconds(), windowSeconds) || longestPause(all, len(x)) > w.span(maxPause) {
		return nil
	}
	return group
}

// longestPause is the longest distance without a deflection in a window of n bins.
func longestPause(all []deflection, n int) (longest int) {
	last := 0
	for _, d := range all {
		longest, last = max(longest, d.at-last), d.at
	}
	return max(longest, n-last)
}

// deflections returns the peaks of x that are brief and stand out.
func (w *window) deflections(x []float64) (out []deflection) {
	k, reach := w.span(halfWidth), w.span(surround)
	heights, curvature := zeroed(&w.heights, len(x)), zeroed(&w.curvature, len(x)/4+1)[:0]
	for i := k; i < len(x)-k; i++ {
		before, after := x[i]-x[i-k], x[i]-x[i+k]
		if before*after > 0 {
			heights[i] = min(math.Abs(before), math.Abs(after))
		}
		if i%4 == 0 { // a sample is enough for the median
			curvature = append(curvature, math.Abs(before+after)/2)
		}
	}
	// Two quanta exclude the flicker of a converter's last bit.
	floor := max(minAbove*median(curvature), minShare*extent(x), 2*w.quantum)
	for i := reach; i < len(x)-reach; i++ {
		h := heights[i]
		if h >= floor && h > slices.Max(heights[i-reach:i]) && h >= slices.Max(heights[i:i+reach+1]) && h >= minBrief*extent(x[i-reach:i+reach+1]) {
			out = append(out, deflection{i, h})
		}
	}
	return out
}

func extent(x []float64) float64 { return slices.Max(x) - slices.Min(x) }

// median sorts x and returns its median, or 0 if it is empty.
func median(x []float64) float64 {
	if len(x) == 0 {
		return 0
	}
	slices.Sort(x)
	return x[len(x)/2]
}

func mean(x []float64) (m float64) {
	for _, v := range x {
		m += v
	}
	return m / float64(len(x))
}

// correlation is Pearson's, of two series of one length that are not constant.
func correlation(a, b []float64) float64 {
	var ab, aa, bb float64
	meanA, meanB := mean(a), mean(b)
	for i := range a {
		u, v := a[i]-meanA, b[i]-meanB
		ab, aa, bb = ab+float64(u*v), aa+float64(u*u), bb+float64(v*v)
	}
	return ab / math.Sqrt(aa*bb)
}
