package ecg

import "slices"

// The reference beat sets the amplitude below which a wave is too small to be a
// QRS complex.
const (
	referenceBeats    = 15  // number of beats in the median
	referenceMinBeats = 5   // fewer beats give no reference
	referenceSeconds  = 180 // lifetime after the last regular beat
	movedUV           = 500 // a second this far outside that beat's range means a moved electrode

	faintShare = 10  // a faint wave has less than 1/10 of its filtered height
	faintUV    = 300 // and moves the raw signal by less than this, as a P wave does
	crispSlope = 430 // steepest slope over height, per second: P waves have about 370, narrow QRS complexes 450 and more
	crispRise  = 16  // a crisp wave has so many times the energy of the window before it
)

// referenceBeat tracks the median filtered amplitude of recent regular beats.
// Unlike the adaptive levels, it neither follows an artefact nor decays in a
// pause, and it survives a flat line.
type referenceBeat struct {
	heights [referenceBeats]int64
	sorted  [referenceBeats]int64 // the same, ascending
	put     int64
	height  int64 // 0 while unknown
	newest  candidate
}

func (u *referenceBeat) add(c candidate) {
	sorted := u.sorted[:min(u.put, referenceBeats)]
	oldest := &u.heights[u.put%referenceBeats]
	if len(sorted) == referenceBeats {
		i := slices.Index(sorted, *oldest)
		sorted = slices.Delete(sorted, i, i+1)
	}
	i := len(sorted)
	for sorted = sorted[:i+1]; i > 0 && sorted[i-1] > c.f; i-- {
		sorted[i] = sorted[i-1]
	}
	sorted[i], *oldest, u.newest = c.f, c.f, c
	if u.put++; len(sorted) >= referenceMinBeats {
		u.height = sorted[len(sorted)/2]
	}
}

// expire discards the reference if no beat has confirmed it for
// referenceSeconds, or if the electrode has moved, which may change the QRS
// amplitude. t is the second that has just ended.
func (u *referenceBeat) expire(f *filter, t secondStats) {
	moved := int64(t.low) > u.newest.raw.high+movedUV || int64(t.high) < u.newest.raw.low-movedUV
	if moved && u.dwarfs(t.topB) || f.n-u.newest.p > referenceSeconds*f.second {
		*u = referenceBeat{}
	}
}

// dwarfs reports whether a filtered amplitude is far below the reference.
func (u *referenceBeat) dwarfs(height int64) bool { return faintShare*height < u.height }

// isFaint reports whether a just confirmed candidate is a P wave or noise. A
// narrow QRS complex of equally low amplitude is still steep, and a wide one
// still deflects the raw signal, so neither is faint.
func (u *referenceBeat) isFaint(f *filter, c candidate) bool {
	if !u.dwarfs(c.f) || c.raw.high-c.raw.low >= faintUV {
		return false
	}
	return c.slope*f.second < crispSlope*f.k*c.f || c.v/crispRise <= f.m[(c.p-f.window-f.seek)&f.mask]
}
