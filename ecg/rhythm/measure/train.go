package measure

import "slices"

// A cycle is a QRS complex with the start of its T wave, in sums of cycleStep samples. The notches of a low,
// wide complex change from beat to beat, and the sums smooth them away.
const (
	cycleStep = 3
	cycleLen  = 13
	cycleFrom = -12

	cycleAlike, trainAlike = Unit * 8 / 10, Unit * 85 / 100 // least correlation of each copy, and their mean

	minTrainSize = 400           // µV
	flutterRR    = Hz * 60 / 350 // samples
	fastestRR    = Hz * 60 / 220 // samples; atrial flutter is faster
)

// cycleAt returns the normalised cycle of a beat, and its amplitude in µV.
func (w *Window) cycleAt(position int) (cycle [cycleLen]int16, size int32) {
	var sums [cycleLen]int32
	v := w.Signal[clamp(position+cycleFrom, 0, samples-cycleLen*cycleStep):]
	for i := range sums {
		sums[i] = v[cycleStep*i] + v[cycleStep*i+1] + v[cycleStep*i+2]
	}
	normalise(cycle[:], sums[:])
	return cycle, PeakToPeak(sums[:]) / cycleStep
}

// Train returns the ascending positions within a span at which the wave at seed repeats at the rate of a
// tachycardia, seed included, whether or not the detector found beats there. It returns nil for waves that
// may be atrial, because they are small or as fast as flutter.
func (w *Window) Train(seed int, within Span) []int {
	own, size := w.cycleAt(seed)
	if size < max(minTrainSize, w.Dominant.Size()/4) {
		return nil
	}
	positions, sum := []int{seed}, int32(0)
	for _, direction := range [...]int{-1, 1} {
		for at, r := w.nextCycle(&own, size, seed, direction, within); r > 0; at, r = w.nextCycle(&own, size, at, direction, within) {
			positions, sum = append(positions, at), sum+r
		}
	}
	slices.Sort(positions)
	if n := len(positions) - 1; sum < int32(n)*trainAlike || positions[n]-positions[0] < n*fastestRR {
		return nil
	}
	return positions
}

// nextCycle returns the nearest copy of a cycle in a direction, and its correlation; that is 0 if there is none.
func (w *Window) nextCycle(own *[cycleLen]int16, size int32, from, direction int, within Span) (position int, best int32) {
	for rr, last := flutterRR, fastRR; rr <= last; rr++ {
		i := from + direction*rr
		if i < within.From || i >= within.To {
			break
		}
		there, height := w.cycleAt(i)
		if r := correlation(own[:], there[:]); r > max(best, cycleAlike) && 2*height > size && height < 2*size {
			position, best, last = i, r, min(rr+flutterRR/2, fastRR)
		}
	}
	return position, best
}

// Alike reports whether the QRS complexes near two positions have one shape.
func (w *Window) Alike(a, b int) bool {
	r, _ := w.detect(w.Time(a)).shape.match(&w.detect(w.Time(b)).shape.qrs, maxShift)
	return r > cycleAlike
}
