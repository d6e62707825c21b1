package chart

import "math"

// scale is the range of a heart-rate axis, 1/min.
type scale struct{ lowest, highest float64 }

// usualScale holds most rates, so that most charts can be compared by eye.
var usualScale = scale{40, 150}

// including widens the scale to the next multiple of ten beyond a rate. It ignores 0, which means unknown.
func (s scale) including(rate float64) scale {
	if rate <= 0 {
		return s
	}
	return scale{min(s.lowest, 10*math.Floor(rate/10)), max(s.highest, 10*math.Ceil(rate/10))}
}

// depth returns how far below the top of the axis a rate lies, from 0 to 1.
func (s scale) depth(rate float64) float64 {
	return (s.highest - min(max(rate, s.lowest), s.highest)) / (s.highest - s.lowest)
}

// ticks returns the rates to label on an axis of the given height: both ends, and the round rates
// between them that have room.
func (s scale) ticks(height float64) []float64 {
	const lineHeight = 13
	apart := lineHeight * (s.highest - s.lowest) / height
	step := 25.0
	for step < apart {
		step *= 2
	}
	out := []float64{s.lowest}
	for rate := step; rate <= s.highest-apart; rate += step {
		if rate >= s.lowest+apart {
			out = append(out, rate)
		}
	}
	return append(out, s.highest)
}
