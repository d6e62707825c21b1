package plausible

import (
	"math"
	"slices"
)

// Below 100 Hz a QRS complex takes one or two values, as a premature beat does among intervals. But it
// recurs without fail, and at longer distances than those of bigeminy or trigeminy.
const (
	slowWindow  = 600 // values: 6 s at 100 Hz, and 30 s at 20 Hz
	minSpikes   = 5   // in a window
	minDistance = 12  // values from one spike to the next
	spikeReach  = 6   // values on either side with which a spike is compared
)

// slowECG looks for an ECG that was sampled at about 20 to 100 Hz.
type slowECG struct {
	values         []float64
	spiky, regular tally
}

func (s *slowECG) add(v float64) {
	if s.values = append(s.values, v); len(s.values) == slowWindow {
		spiky, regular := judgeSpikes(s.values)
		s.spiky.add(spiky)
		s.regular.add(regular)
		s.values = s.values[:0]
	}
}

// judge returns [judgeSpikes] for the whole series. A short one is never regular, because it may be so by chance.
func (s *slowECG) judge() (spiky, regular bool) {
	if s.spiky.windows == 0 {
		spiky, regular = judgeSpikes(s.values)
		return spiky, regular && len(s.values) >= slowWindow/3
	}
	return s.spiky.holds(math.MaxInt), s.regular.holds(math.MaxInt)
}

// judgeSpikes reports whether spikes that no premature or missed beats explain recur throughout x, and
// whether they do so as regularly as the complexes of a sinus rhythm.
func judgeSpikes(x []float64) (spiky, regular bool) {
	spikes := spikesOf(x)
	if len(spikes) < minSpikes {
		return false, false
	}
	var distances []float64
	for i, d := range spikes[1:] {
		distances = append(distances, float64(d.at-spikes[i].at))
	}
	period, even := median(distances), 0
	for _, d := range distances {
		if math.Abs(d-period) <= 0.25*period {
			even++
		}
	}
	if period < minDistance || float64(longestPause(spikes, len(x))) > 4.3*period {
		return false, false
	}
	if cycle := medianCycle(x, spikes, int(period)); isEctopic(cycle) && !hasTWave(cycle) {
		return false, false
	}
	// Few spikes are even by chance, so all of them must be.
	return 2*even >= len(spikes), 10*(even-minSpikes+1) >= 7*(len(spikes)-minSpikes)
}

// spikesOf returns the highest peaks of x, of the sign that prevails, if they stand out.
func spikesOf(x []float64) (spikes []deflection) {
	const k = 3                                                                                       // values within which a spike has returned
	heights, steps, skew := make([]float64, slowWindow)[:len(x)], make([]float64, 0, slowWindow), 0.0 // constant sizes stay on the stack
	for i := k; i < len(x)-k; i++ {
		before, after := x[i]-x[i-k], x[i]-x[i+k]
		if steps = append(steps, math.Abs(x[i]-x[i-1])); before*after > 0 {
			heights[i] = math.Copysign(min(math.Abs(before), math.Abs(after)), before)
			skew += heights[i] * math.Abs(heights[i])
		}
	}
	for i := range heights {
		heights[i] *= math.Copysign(1, skew)
	}
	floor := 4 * max(median(steps), 2)
	var tops []float64
	for i := spikeReach; i < len(x)-spikeReach; i++ {
		h, from, to := heights[i], i-spikeReach, i+spikeReach+1
		if h >= floor && h > slices.Max(heights[from:i]) && h >= slices.Max(heights[i:to]) && h >= minBrief*extent(x[from:to]) {
			spikes, tops = append(spikes, deflection{i, h}), append(tops, h)
		}
	}
	slices.Sort(tops)
	return slices.DeleteFunc(spikes, func(d deflection) bool { return d.height < 0.4*tops[len(tops)*4/5] })
}

// medianCycle returns the typical course of x over a period, relative to its level. The spike is at index 1.
func medianCycle(x []float64, spikes []deflection, period int) []float64 {
	columns := make([][]float64, period)
	for _, d := range spikes {
		if one := x[d.at-1:]; len(one) >= period {
			level := median(slices.Clone(one[:period]))
			for i := range columns {
				columns[i] = append(columns[i], one[i]/level-1)
			}
		}
	}
	cycle := make([]float64, period)
	for i := range cycle {
		cycle[i] = median(columns[i])
	}
	return cycle
}

// isEctopic reports whether a cycle begins with what may be a premature beat, or a pause.
func isEctopic(cycle []float64) bool { return min(cycle[0], cycle[1]) < -0.12 || cycle[1] > 0.7 }

// hasTWave reports whether a lower wave follows the spike, and then rest.
func hasTWave(cycle []float64) bool {
	n := len(cycle)
	wave := extent(cycle[4 : n*6/10])
	return wave > 0.12*math.Abs(cycle[1]) && wave < 0.7*math.Abs(cycle[1]) && wave > 4*extent(cycle[n*55/100:n*8/10])
}
