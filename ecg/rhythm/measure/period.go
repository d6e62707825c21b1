package measure

// lags is the number of lags of the autocorrelation. They are two samples apart and reach 0.8 s.
const lags = 52

// autocorrelation holds sums of products by lag, and the energy of the delayed signal for each.
type autocorrelation struct{ product, energy [lags]int64 }

// measure correlates one second, which follows a margin, with the signal before it.
func (a *autocorrelation) measure(v *[Hz + 2*margin]int32) {
	const n = (Hz + 1) / 2
	var halved [lags + n]int64
	for k := range halved {
		i := margin + 2*(k-lags) + lags // centred: the products reach equally far back and ahead
		halved[k] = int64(v[i-1]+2*v[i]+v[i+1]) >> 2
	}
	own := (*[n]int64)(halved[lags:])
	for lag := range lags {
		delayed := (*[n]int64)(halved[lags-lag:])
		var s0, s1, s2 int64
		for k := 0; k < n-2; k += 3 {
			s0, s1, s2 = s0+own[k]*delayed[k], s1+own[k+1]*delayed[k+1], s2+own[k+2]*delayed[k+2]
		}
		if a.product[lag] = s0 + s1 + s2; lag == 0 {
			a.energy[0] = a.product[0]
			continue
		}
		gone := halved[lags-lag+n]
		a.energy[lag] = a.energy[lag-1] + delayed[0]*delayed[0] - gone*gone
	}
}

func (a *autocorrelation) add(o *autocorrelation) {
	for k := range lags {
		a.product[k] += o.product[k]
		a.energy[k] += o.energy[k]
	}
}

// period returns the fundamental period in 1/One samples, the normalised autocorrelation there, and its
// minimum. The fundamental is the first peak that is nearly as high as the highest (McLeod and Wyvill's rule).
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
