package ecg

// ring holds the last samples of a signal, sample i at i modulo their number, which is a power of
// two. It holds them twice, one copy behind the other, so that any stretch of them is one slice.
type ring[T int32 | int64] []T

func newRing[T int32 | int64](samples int64) ring[T] { return make(ring[T], 2*samples) }

// part returns n samples from sample first on, at most as many as the ring holds.
func (r ring[T]) part(first int64, n int) []T { return r[int(first)&(len(r)>>1-1):][:n] }

// between returns the samples in [lo, hi].
func (r ring[T]) between(lo, hi int64) []T { return r.part(lo, int(hi-lo)+1) }

// mirror must follow the writing of a part, which must lie within the first copy.
func (r ring[T]) mirror(first int64, n int) {
	at := int(first) & (len(r)>>1 - 1)
	copy(r[at+len(r)>>1:], r[at:at+n])
}
