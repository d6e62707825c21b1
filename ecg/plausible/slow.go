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

// likeness says how much the spikes of a series resemble QRS complexes. Each grade includes the one before.
type likeness int

const (
	noSpikes   likeness = iota
	recurring           // throughout the series, and no premature or missed beats explain them
	regular             // as in a sinus rhythm, but also as sighs and a pacemaker's search intervals may be
	withTWaves          // a lower wave of the same sign follows each
)

// slowECG looks for an ECG that was sampled at about 20 to 100 Hz.
type slowECG struct {
	values []float64
	grades [withTWaves + 1]tally // the windows that reach each
}

func (s *slowECG) add(v float64) {
	if s.values = append(s.values, v); len(s.values) == slowWindow {
		reached := judgeSpikes(s.values)
		for grade := range s.grades {
			s.grades[grade].add(reached >= likeness(grade))
		}
		s.values = s.values[:0]
	}
}

// judge returns [judgeSpikes] for the whole series. A short one is never regular, because it may be so by chance.
func (s *slowECG) judge() likeness {
	switch {
	case s.grades[noSpikes].windows > 0:
	case len(s.values) < slowWindow/3:
		return min(judgeSpikes(s.values), recurring)
	default:
		return judgeSpikes(s.values)
	}
	grade := withTWaves
	for !s.grades[grade].holds(math.MaxInt) {
		grade--
	}
	return grade
}

// judgeSpikes grades the spikes of one window.
func judgeSpikes(x []float64) likeness {
	spikes := spikesOf(x)
	if len(spikes) < minSpikes {
		return noSpikes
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
		return noSpikes
	}
	switch cycle := medianCycle(x, spikes, int(period)); {
	case isEctopic(cycle) && !hasTWave(cycle), 2*even < len(spikes):
		return noSpikes
	case 10*(even-minSpikes+1) < 7*(len(spikes)-minSpikes): // few spikes are even by chance, so all of them must be
		return recurring
	case cycle[1] > 0 && isEctopic(cycle): // a pause, which heart rate turbulence may follow
		return regular
	case !hasTWave(cycle), !risesAgain(cycle):
		return regular
	}
	return withTWaves
}

// spikesOf returns the highest peaks of x, of the sign that prevails, if they stand out.
func spikesOf(x []float64) (spikes []deflection) {
	const k = 3                                                                                       // values within which a spike has returned
	heights, steps, skew := make([]float64, slowWindow)[:len(x)], make([]float64, 0, slowWindow), 0.0 // constant sizes stay on the stack
	for i := k; i < len(x)-k; i++ {
		before, after := x[i]-x[i-k], x[i]-x[i+k]
		if steps = append(steps, math.Abs(x[i]-x[i-1])); before*after > 0 {
			heights[i] = math.Copysign(min(math.Abs(before), math.Abs(after)), before)
			skew += float64(heights[i] * math.Abs(heights[i]))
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

// medianCycle returns the typical trend of x over a period, relative to its level. The spike is at index 1.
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

// risesAgain reports whether the wave has the sign of the spike and stands apart from it. A sigh only fades.
func risesAgain(cycle []float64) bool {
	n, peak := len(cycle), 3
	for i := peak; i < n*6/10; i++ {
		if cycle[i]/cycle[1] > cycle[peak]/cycle[1] {
			peak = i
		}
	}
	return peak > max(n/6, 3) && cycle[peak]/cycle[1] > 0.12
}
