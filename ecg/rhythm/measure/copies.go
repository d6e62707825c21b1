package measure

// This file finds the dominant beat under other waves. It compares curvature, in which the sharp part of a QRS complex
// stands out and slow waves such as tremor vanish.

// Likeness bounds what counts as a copy of the dominant QRS complex.
type Likeness struct {
	Correlation int32 // that a copy exceeds, in 1/Unit
	Least, Most int64 // its size, in per cent of the dominant beat's
}

// curvatureReach is how many samples on each side enter a curvature.
const curvatureReach = 2

// curvature writes the second differences of v, which is longer by curvatureReach at each end.
func curvature(to, v []int32) {
	for i := range to {
		to[i] = v[i+2*curvatureReach] - 2*v[i+curvatureReach] + v[i]
	}
}

func product(a, b []int32) (sum int64) {
	for i := range a {
		sum += int64(a[i]) * int64(b[i])
	}
	return sum
}

func (t *Template) qrsCurvature() (c [qrsLen]int32) {
	curvature(c[:], t.wave.part(qrsFrom-curvatureReach, qrsTo+curvatureReach))
	return c
}

// Copies returns the positions in a span at which the dominant QRS complex occurs.
func (w *Window) Copies(s Span, like Likeness) (out []int) {
	const apart = Hz / 8 // of closer positions, only the best counts
	var there [qrsLen]int32
	var ownUnit, thereUnit [qrsLen]int16
	own := w.Dominant.qrsCurvature()
	normalise(ownUnit[:], own[:])
	energy, best := product(own[:], own[:]), int32(0)
	for i := max(s.From, Hz); i < min(s.To, samples-Hz); i++ {
		curvature(there[:], w.Signal[i+qrsFrom-curvatureReach:])
		if size := 100 * product(own[:], there[:]); size < like.Least*energy || size > like.Most*energy {
			continue
		}
		normalise(thereUnit[:], there[:])
		switch r, n := correlation(ownUnit[:], thereUnit[:]), len(out); {
		case r <= like.Correlation:
		case n == 0 || i-out[n-1] > apart:
			out, best = append(out, i), r
		case r > best:
			out[n-1], best = i, r
		}
	}
	return out
}

// Smooth reports whether a span has less than 80 % of the curvature of the dominant QRS complex, both as RMS.
func (w *Window) Smooth(s Span) bool {
	own, there := w.Dominant.qrsCurvature(), make([]int32, s.Len()-2*curvatureReach)
	curvature(there, w.Signal[s.From:s.To])
	meanSquare := func(v []int32) int64 { return product(v, v) / int64(len(v)) }
	return 100*meanSquare(there) < 64*meanSquare(own[:])
}

// AreWholeBeats reports whether the mean of the signal at some positions has the dominant beat's QRS complex and
// T wave. Artefact averages out. So does fibrillation, but it leaves only the spike of a pacemaker.
func (w *Window) AreWholeBeats(positions []int) bool {
	var mean [wholeLen]int32
	var unit [wholeLen]int16
	var removed int32 // by the low-pass, which is much of a spike
	n := int32(len(positions))
	for _, at := range positions {
		removed += max(w.sharp.at(at-spikeReach), w.sharp.at(at)) / n
		for k := range mean {
			mean[k] += w.sample(at+wholeFrom+k) / n
		}
	}
	normalise(unit[:], mean[:])
	own := w.Dominant.whole(0)
	return correlation(unit[:], own[:]) > Unit*7/10 && 3*removed < w.Dominant.size
}
