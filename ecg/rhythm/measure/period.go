package measure

// lags is the number of lags of the autocorrelation. They are two samples apart and reach 0.8 s.
const lags = 52

// autocorrelation holds sums of products by lag, and the energy of the delayed signal for each.
type autocorrelation struct{ product, energy [lags]int64 }

// measure correlates a second between two margins with its delayed copies.
func (a *autocorrelation) measure(v *[Hz + 2*margin]int32) {
	const n = (Hz + 1) / 2
	var halved [lags + n]int64
	var pairs [lagGroup + lags + 2*maxProducts]int64 // pairs[lagGroup+k] has halved[k] and the one before it
	last := int32(0)
	for k := range halved {
		i := margin + 2*(k-lags) + lags // centred: the products reach equally far back and ahead
		x := (v[i-1] + 2*v[i] + v[i+1]) >> 2
		halved[k], pairs[lagGroup+k], last = int64(x), Pack(x, last), x
	}
	var products [lags + lagGroup]int64
	for from := lags; from < len(halved); from += maxProducts {
		own := halved[from:min(from+maxProducts, len(halved))]
		for lag := 0; lag < lags; lag += lagGroup {
			addProducts((*[lagGroup]int64)(products[lag:]), own, (*[maxProducts + lagGroup - 2]int64)(pairs[from-lag+2:]))
		}
	}
	a.product = [lags]int64(products[:])
	a.energy[0] = a.product[0]
	for lag := 1; lag < lags; lag++ {
		added, gone := halved[lags-lag], halved[lags-lag+n]
		a.energy[lag] = a.energy[lag-1] + added*added - gone*gone
	}
}

const (
	lagGroup    = 8  // lags that share one pass
	maxProducts = 32 // of two samples, whose sum fits 32 bits

	_ int32 = maxProducts * maxAmplitude * maxAmplitude
)

// addProducts adds the inner products of own with its copies at eight successive lags. The pairs
// of delayed begin with that of the last two lags.
func addProducts(sums *[lagGroup]int64, own []int64, delayed *[maxProducts + lagGroup - 2]int64) {
	var s0, s1, s2, s3 int64
	for k, x := range own[:min(len(own), maxProducts)] {
		s0, s1, s2, s3 = s0+x*delayed[k+6], s1+x*delayed[k+4], s2+x*delayed[k+2], s3+x*delayed[k]
	}
	for i, s := range [...]int64{s0, s1, s2, s3} {
		low, high := Unpack(s)
		sums[2*i] += int64(low)
		sums[2*i+1] += int64(high)
	}
}

func (a *autocorrelation) add(o *autocorrelation) {
	for k := range lags {
		a.product[k] += o.product[k]
		a.energy[k] += o.energy[k]
	}
}

// period returns the fundamental period in 1/One samples, the normalised autocorrelation there, and its
// minimum. The fundamental is the first peak that is nearly as high as the highest.
func (a *autocorrelation) period() (period, height, trough int32) {
	const shortest = 7 // 112 ms
	var r [lags]int32
	for k := range r {
		r[k] = int32(2 * Unit * a.product[k] / (a.energy[0] + a.energy[k] + 1))
		trough = min(trough, r[k])
	}
	peak := func(k int) bool { return r[k] > r[k-1] && r[k] >= r[k+1] }
	for k := shortest; k < lags-1; k++ {
		if peak(k) {
			height = max(height, r[k])
		}
	}
	for k := shortest; k < lags-1 && height > 0; k++ {
		if peak(k) && 5*r[k] >= 4*height {
			vertex := One * (r[k+1] - r[k-1]) / (2*r[k] - r[k-1] - r[k+1]) // of a parabola, in 1/One samples
			return 2*One*int32(k) + vertex, height, trough
		}
	}
	return 0, 0, trough
}
