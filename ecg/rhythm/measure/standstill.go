package measure

// minPWaves is the number of P waves in a row from which they show a ventricular standstill.
const minPWaves = 4

// markPWaves marks as small the P waves that go on after the last dominant beat. Beside small QRS complexes they are
// too large for [reference.dwarfs], and would count as an escape rhythm.
func (w *Window) markPWaves(shapes []*shape, ref *reference) {
	for i := 1; i < len(w.Beats); i++ {
		if w.Beats[i-1].Like <= alike {
			continue
		}
		end := i
		for end < len(w.Beats) && ref.isOwnPWave(shapes[end]) && ref.isAtSinusRate(w.Beats[end].before) {
			end++
		}
		for k := i; k < end && end-i >= minPWaves; k++ {
			w.Beats[k].Small = true
		}
	}
}

// isOwnPWave reports whether a detection has the size of the dominant beat's P wave, and no T wave.
func (r *reference) isOwnPWave(s *shape) bool {
	const leastP, mostP = 80, 300 // µV
	p := PeakToPeak(r.wave.part(pFrom, pTo))
	switch {
	case p < leastP || p > mostP:
		return false
	case 2*s.size >= r.size || 3*s.steep >= r.steep:
		return false
	case 3*s.size < 2*p || 2*s.size > 3*p:
		return false
	}
	return 2*PeakToPeak(s.wave.part(qrsTo, wholeTo)) < s.size
}

// isAtSinusRate reports whether an interval is within half of the dominant beat's. An escape rhythm is slower.
func (r *reference) isAtSinusRate(interval int32) bool {
	return 2*interval > r.rr && 2*interval < 3*r.rr
}
