package zk

import "math/bits"

// int128 is a two's complement integer, wide enough for the product of a key
// and a short secret before reduction modulo Q (|x| < 2^123).
type int128 struct {
	hi int64
	lo uint64
}

func small(x int64) int128 { return int128{x >> 63, uint64(x)} }

func (x int128) add(y int128) int128 {
	lo, carry := bits.Add64(x.lo, y.lo, 0)
	return int128{x.hi + y.hi + int64(carry), lo}
}

func (x int128) neg() int128 { return int128{^x.hi, ^x.lo}.add(int128{0, 1}) }

func (x int128) sub(y int128) int128 { return x.add(y.neg()) }

// mul returns x·r; the caller knows that it fits.
func (x int128) mul(r int64) int128 {
	hi, lo := bits.Mul64(x.lo, uint64(r))
	out := int128{int64(hi) + x.hi*r, lo}
	if r < 0 {
		out.hi -= int64(x.lo)
	}
	return out
}

func (x int128) less(y int128) bool {
	if x.hi != y.hi {
		return x.hi < y.hi
	}
	return x.lo < y.lo
}

// int64 returns x and whether it fits.
func (x int128) int64() (int64, bool) { return int64(x.lo), x.hi == int64(x.lo)>>63 }

// splitQ writes x = e - Q·r with -Q/2 < e <= Q/2 and returns both. It needs
// |x| < 2^126.
func splitQ(x int128) (e int128, r int64) {
	k := x.hi / bigQ.hi // within 2 of the quotient: Q has 42 bits above 2^64
	e = x.sub(bigQ.mul(k))
	for halfQ.less(e) {
		e, k = e.sub(bigQ), k+1
	}
	for e.less(halfQ.neg()) {
		e, k = e.add(bigQ), k-1
	}
	return e, -k
}

// mod returns x modulo q in [0, q), q < 2^63.
func (x int128) mod(q uint64) uint64 {
	negative := x.hi < 0
	if negative {
		x = x.neg()
	}
	_, r := bits.Div64(uint64(x.hi)%q, x.lo, q)
	if negative && r != 0 {
		r = q - r
	}
	return r
}

// shiftRight returns ⌊x/2^n⌋ for 0 < n < 64.
func (x int128) shiftRight(n int) int128 { return int128{x.hi >> n, x.lo>>n | uint64(x.hi)<<(64-n)} }
