package plausible

import (
	"math"
	"slices"
)

// A wide complex lasts as long as a pulse wave, and at a high rate no flat line lies between two of them.
// But both of its flanks are steep, whereas a pulse wave falls slowly. Shares are of the range of a peak's surroundings.
const (
	wideSurround = 0.250 // seconds on either side
	flank        = 0.040 // seconds
	minOneSided  = 0.6   // its height above the median; a sine wave has a half
	maxPath      = 5.0   // the sum of all steps; noise and hum exceed it
	minSteep     = 0.44  // the change within flank, on either side
	minReturn    = 0.85  // the change within surround, on either side
)

// wideDeflections returns the peaks of x that dominate their surroundings and have two steep flanks.
func (w *window) wideDeflections(x []float64) []deflection { return w.steepPeaks(x, true) }

// broadDeflections also returns peaks that are steep only for their own height, as a wide complex is
// before a T wave of the opposite sign. The steps of a walker look the same.
func (w *window) broadDeflections(x []float64) []deflection { return w.steepPeaks(x, false) }

func (w *window) steepPeaks(x []float64, strict bool) (out []deflection) {
	reach, floor := w.span(wideSurround), max(3*minShare*extent(x), 2*w.quantum)
	for i := reach; i < len(x)-reach; i++ {
		around := x[i-reach : i+reach+1]
		if x[i] == x[i-1] || (x[i]-x[i-1])*(x[i]-x[i+1]) < 0 || x[i] != slices.Max(around) && x[i] != slices.Min(around) {
			continue
		}
		if h := math.Abs(x[i] - median(slices.Clone(around))); h >= floor && w.isWideComplex(around, h, strict) {
			out = append(out, deflection{i, h})
		}
	}
	return out
}

// isWideComplex judges the peak of that height in the middle of x.
func (w *window) isWideComplex(x []float64, height float64, strict bool) bool {
	size, path := extent(x), 0.0
	for i, v := range x[1:] {
		path += math.Abs(v - x[i])
	}
	if height < minOneSided*size || path > maxPath*size {
		return false
	}
	rise, before := w.measureFlank(x, -1)
	fall, after := w.measureFlank(x, 1)
	steep := min(rise, fall)
	return steep >= minSteep*size && min(before, after) >= minReturn*size || !strict && steep >= minSteep*height
}

// measureFlank returns the largest change within flank and within surround, on one side of the peak in the middle of x.
func (w *window) measureFlank(x []float64, side int) (steep, whole float64) {
	k, peak := w.span(flank), len(x)/2
	below := func(j int) float64 { return math.Abs(x[peak] - x[peak+side*j]) }
	for j := k; j <= w.span(surround); j++ {
		steep, whole = max(steep, below(j)-below(j-k)), max(whole, below(j))
	}
	return steep * flank * w.rateHz / float64(k), whole
}
