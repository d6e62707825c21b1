package measure

import (
	"cmp"
	"slices"
)

// detection is a beat with its shape, before they are stored apart.
type detection struct {
	beat   Beat
	centre int // in samples
	shape  *shape
}

// addMissed completes runs of wide beats. The detector goes by slope, so it finds some beats of a run and
// loses others; those are found as copies of a wide beat in the intervals next to it.
func (w *Window) addMissed(found []detection, dominant *Template) []detection {
	const minSize = 400 // µV
	n := len(found)
	for i := 1; i < n-1 && len(found) < maxBeats; i++ {
		d := found[i]
		if r, _ := d.shape.match(&dominant.qrs, maxShift); r > Unit*8/10 || d.shape.width < narrow || d.shape.size < minSize {
			continue
		}
		// The interval before it may already have copies of the beat before it.
		previous := found[i-1]
		if len(found) > n {
			previous = slices.MaxFunc(append([]detection{previous}, found[max(n, len(found)-maxCopies):]...), byCentre)
		}
		found = w.appendCopies(found, d, previous, -1)
		found = w.appendCopies(found, d, found[i+1], 1)
	}
	slices.SortStableFunc(found, func(a, b detection) int { return cmp.Compare(a.beat.At, b.beat.At) })
	return found
}

func byCentre(a, b detection) int { return a.centre - b.centre }

const (
	maxCopies    = 4             // on each side of a beat
	copyDistance = Hz * 22 / 100 // the least between two beats, samples
	copyAlike    = Unit * 9 / 10
)

// appendCopies follows copies of d in a direction, at the intervals of a tachycardia, as far as the next beat.
func (w *Window) appendCopies(found []detection, d, next detection, direction int) []detection {
	at := d.centre
	for range maxCopies {
		reach := min(fastRR, (next.centre-at)*direction-copyDistance)
		if reach < copyDistance {
			break
		}
		ends := [2]int{at + direction*copyDistance, at + direction*reach}
		position, ok := w.bestCopy(d.shape, min(ends[0], ends[1]), max(ends[0], ends[1]))
		if !ok {
			break
		}
		at = position
		c := w.detect(d.beat.At + int64(at-d.centre)*Step)
		if w.isTWave(c, d, next) {
			break
		}
		found = append(found, c)
	}
	return found
}

// isTWave reports whether a copy is broader than the two like beats around it, and divides their interval into
// a systole and a longer, quiet diastole. A tall, late T wave can correlate well with its own QRS complex.
func (w *Window) isTWave(c, a, b detection) bool {
	systole, diastole := c.centre-min(a.centre, b.centre), max(a.centre, b.centre)-c.centre
	if systole <= Hz*36/100 || systole > fastRR || diastole < Hz/2 || 4*diastole <= 5*systole {
		return false
	}
	rest := w.Signal[c.centre+copyDistance : c.centre+diastole+2*qrsFrom]
	r, _ := a.shape.match(&b.shape.qrs, maxShift)
	return r > Unit*85/100 && 3*c.shape.breadth() > 4*a.shape.breadth() && 2*PeakToPeak(rest) < c.shape.size
}

// breadth returns the number of samples in which the main wave has more than a third of its height.
func (s *shape) breadth() (n int) {
	peak := slices.MaxFunc(s.wave.part(qrsFrom, qrsTo), func(a, b int32) int { return cmp.Compare(abs(a), abs(b)) })
	for _, x := range s.wave.part(2*qrsFrom, 2*qrsTo) {
		if 3*x*peak > peak*peak {
			n++
		}
	}
	return n
}

// bestCopy returns the position in [from, to] where the signal has the QRS complex and ST segment of s, in about its size.
func (w *Window) bestCopy(s *shape, from, to int) (position int, ok bool) {
	const end = copyDistance - 3 // the next beat may begin there
	var own, there [end - wholeFrom]int16
	normalise(own[:], s.wave.part(wholeFrom, end))
	best := int32(copyAlike)
	for i := max(from, Hz); i <= min(to, samples-Hz); i++ {
		if abs(ln(PeakToPeak(w.Signal[i+qrsFrom:i+qrsTo]))-ln(s.size)) > sizeWithin {
			continue
		}
		normalise(there[:], w.Signal[i+wholeFrom:i+end])
		if r := correlation(there[:], own[:]); r > best {
			position, best, ok = i, r, true
		}
	}
	return position, ok
}
