package evaluate

import (
	"fmt"
	"math"
	"slices"

	"statnet/ecg/wfdb"
)

// The format of a resampled record, and its anti-aliasing filter.
const (
	resampledGain = 800 // counts per millivolt
	resampledMax  = 32000
	sincZeros     = 10 // zero crossings on each side
	kaiserBeta    = 8
)

// Resample returns one signal at a lower sampling rate, centred on its median, so that the records
// of a database can stand in for a chest strap. A missing sample takes the value of the lower rail,
// which is what format 212 stores for it.
func Resample(r *wfdb.Record, signal, hz int) (*wfdb.Record, error) {
	counts, err := r.Counts(signal)
	if err != nil {
		return nil, err
	}
	own := int(r.Rate(signal) / 1000)
	if hz < 1 || hz > own || r.Rate(signal)%1000 != 0 || len(counts) == 0 {
		return nil, fmt.Errorf("resample %s, %d samples at %d mHz, to %d Hz: want samples, and a whole rate that is not lower", r.Name, len(counts), r.Rate(signal), hz)
	}
	common := gcd(hz, own)
	y := polyphase(centredMillivolts(counts, r.Signals[signal]), hz/common, own/common)
	out := make([]int32, len(y))
	for i, mv := range y {
		out[i] = int32(min(max(math.RoundToEven(mv*resampledGain), -resampledMax), resampledMax))
	}
	return wfdb.NewRecord(wfdb.OneSignal(fmt.Sprintf("%s_%d", r.Name, hz), int64(hz)*1000, resampledGain, "ECG"), [][]int32{out})
}

func centredMillivolts(counts []int32, s wfdb.Signal) []float64 {
	for i, c := range counts {
		if c == wfdb.Missing {
			counts[i] = s.ADCZero - int32(1)<<max(s.ADCRes-1, 0)
		}
	}
	sorted := slices.Clone(counts)
	slices.Sort(sorted)
	median := (s.Millivolts(sorted[(len(sorted)-1)/2]) + s.Millivolts(sorted[len(sorted)/2])) / 2
	x := make([]float64, len(counts))
	for i, c := range counts {
		x[i] = s.Millivolts(c) - median
	}
	return x
}

// polyphase changes the rate of x by up/down, without delay; x is zero outside its bounds.
func polyphase(x []float64, up, down int) []float64 {
	taps := lowPass(up, down)
	y := make([]float64, (int64(len(x))*int64(up)+int64(down)-1)/int64(down))
	for k := range y {
		newest := int64(k)*int64(down) + int64(len(taps)/2)
		total := 0.0
		for j, t := int(newest/int64(up)), int(newest%int64(up)); j >= 0 && t < len(taps); j, t = j-1, t+up {
			if j < len(x) {
				total += x[j] * taps[t]
			}
		}
		y[k] = total
	}
	return y
}

// lowPass returns a Kaiser-windowed sinc that cuts off at the new Nyquist frequency and has the gain up.
func lowPass(up, down int) []float64 {
	half := sincZeros * down
	taps, total := make([]float64, 2*half+1), 0.0
	for i := range taps {
		along := float64(i-half) / float64(half)
		taps[i] = besselI0(kaiserBeta * math.Sqrt(1-along*along))
		if phase := math.Pi * sincZeros * along; i != half {
			taps[i] *= math.Sin(phase) / phase
		}
		total += taps[i]
	}
	for i := range taps {
		taps[i] *= float64(up) / total
	}
	return taps
}

// besselI0 sums the power series of the modified Bessel function; 30 terms suffice up to kaiserBeta.
func besselI0(x float64) float64 {
	total, term := 1.0, 1.0
	for k := 1.0; k <= 30; k++ {
		term *= x * x / (4 * k * k)
		total += term
	}
	return total
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}
