package ecg

// ring holds the last samples of a signal, sample i at i modulo its length, which is a power of
// two. Its spare capacity repeats its beginning, so that a stretch across its end is one slice.
type ring[T int32 | int64] []T

func newRing[T int32 | int64](n lengths) ring[T] { return make(ring[T], n.ring, n.ring+n.reach) }

// part returns n samples from sample first on. n must not exceed the reach of the [lengths].
func (r ring[T]) part(first int64, n int) []T { return r[int(first)&(len(r)-1):][:n] }

// between returns the part with the samples in [lo, hi].
func (r ring[T]) between(lo, hi int64) []T { return r.part(lo, int(hi-lo)+1) }

// mirror must follow the writing of a part, which must not cross the ring's end.
func (r ring[T]) mirror(first int64, n int) {
	if at := int(first) & (len(r) - 1); len(r)+at < cap(r) {
		copy(r[len(r)+at:cap(r)], r[at:at+n])
	}
}

// fill sets all samples.
func (r ring[T]) fill(v T) {
	all := r[:cap(r)]
	for i := range all {
		all[i] = v
	}
}
