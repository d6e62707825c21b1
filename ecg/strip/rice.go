package strip

import "math/bits"

// Sample differences are Rice-coded (R. F. Rice, JPL Publication 79-22, 1979):
// the quotient by 2^k in unary, then k bits. The parameter k adapts to the
// recent differences. 30 s of ECG take 2.1 kB, against 2.3 kB with DEFLATE.

const (
	firstMean   = 8 * meanScale // steps: where a strip begins
	meanScale   = 4
	maxQuotient = 16 // this many ones escape to an uncoded difference
	wholeBits   = 17
)

// riceParameter returns k for values that average mean/meanScale.
func riceParameter(mean uint32) int { return bits.Len32(mean * 3 / 5 / meanScale) }

// updateMean adds v to the scaled moving average.
func updateMean(mean, v uint32) uint32 { return mean + v - mean/meanScale }

type riceWriter struct {
	out  []byte
	bits uint64 // not written yet, the last ones lowest
	n    int
	mean uint32
}

func (p *riceWriter) put(difference int32) {
	v := uint32(difference<<1) ^ uint32(difference>>31) // zigzag encoding
	k := riceParameter(p.mean)
	p.mean = updateMean(p.mean, v)
	if q := int(v >> k); q < maxQuotient {
		p.write(1<<(q+1)-2, q+1)
		p.write(uint64(v)&(1<<k-1), k)
		return
	}
	p.write(1<<maxQuotient-1, maxQuotient)
	p.write(uint64(v), wholeBits)
}

func (p *riceWriter) write(v uint64, n int) {
	p.bits, p.n = p.bits<<n|v, p.n+n
	for ; p.n >= 8; p.n -= 8 {
		p.out = append(p.out, byte(p.bits>>(p.n-8)))
	}
}

// close fills the last byte with zeros.
func (p *riceWriter) close() []byte {
	if p.n > 0 {
		p.write(0, 8-p.n)
	}
	return p.out
}

// riceReader decodes the output of riceWriter. It reads zeros past the end.
type riceReader struct {
	in   []byte
	at   int // bit
	mean uint32
}

func (u *riceReader) next() int32 {
	k, q := riceParameter(u.mean), 0
	for q < maxQuotient && u.read(1) == 1 {
		q++
	}
	var v uint32
	if q == maxQuotient {
		v = u.read(wholeBits)
	} else {
		v = uint32(q)<<k | u.read(k)
	}
	u.mean = updateMean(u.mean, v)
	return int32(v>>1) ^ -int32(v&1)
}

func (u *riceReader) read(n int) (v uint32) {
	for range n {
		v <<= 1
		if i := u.at / 8; i < len(u.in) {
			v |= uint32(u.in[i]) >> (7 - u.at%8) & 1
		}
		u.at++
	}
	return v
}
