package ecg

import "slices"

// The usual beat is the measure of what is too small to be one.
const (
	usualBeats   = 15  // its height is the median of so many
	usualLeast   = 5   // it is unknown with fewer
	usualSeconds = 180 // it is forgotten so long after the last beat that came on time
	movedUV      = 500 // and when a whole second lies so far outside that beat's range

	faintShare = 10  // a faint wave has less than 1/10 of its filtered height
	faintUV    = 300 // and moves the raw signal by less than this, as a P wave does
	crispSlope = 430 // steepest slope over height, per second: P waves have about 370, narrow QRS complexes 450 and more
	crispRise  = 16  // a crisp wave has so many times the energy of the window before it
)

// usualBeat remembers the filtered height of the beats that came on time. Unlike the
// levels it neither follows an artefact nor falls in a pause, and it outlasts stillness.
type usualBeat struct {
	heights [usualBeats]int64
	put     int64
	height  int64 // 0 while unknown
	newest  candidate
}

func (u *usualBeat) add(c candidate) {
	u.heights[u.put%usualBeats], u.newest = c.f, c
	u.put++
	if n := min(u.put, usualBeats); n >= usualLeast {
		sorted := u.heights
		slices.Sort(sorted[:n])
		u.height = sorted[n/2]
	}
}

// expire forgets the beat if none has confirmed it for long, or if the electrode has moved:
// the heart may look different from now on. t is the second that has just ended.
func (u *usualBeat) expire(f *filter, t tally) {
	moved := int64(t.low) > u.newest.raw.high+movedUV || int64(t.high) < u.newest.raw.low-movedUV
	if moved && u.dwarfs(t.topB) || f.n-u.newest.p > usualSeconds*f.second {
		*u = usualBeat{}
	}
}

// dwarfs reports a filtered height that is far below that of the usual beat.
func (u *usualBeat) dwarfs(height int64) bool { return faintShare*height < u.height }

// faint reports a P wave or noise, for a candidate whose maximum has just stood. A narrow QRS
// that has shrunk as much is still crisp, and a wide one still moves the raw signal.
func (u *usualBeat) faint(f *filter, c candidate) bool {
	if !u.dwarfs(c.f) || c.raw.high-c.raw.low >= faintUV {
		return false
	}
	return c.slope*f.second < crispSlope*f.k*c.f || c.v/crispRise <= f.m[(c.p-f.window-f.seek)&f.mask]
}
