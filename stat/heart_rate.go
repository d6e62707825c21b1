package stat

import (
	"math"
	"math/big"
	"slices"
)

// slowest is one beat in five seconds, 1/min.
const slowest = 12

// heartRate returns the mean heart rate in /min. It counts rejected beats too, over the observed
// time, so that an irregular rhythm does not bias it. Without rejected beats the time is the sum of
// the intervals, to the millisecond. It returns nil if there is no time, or if the rate is below
// slowest, which means that beats were missed.
//
// The first beat after a gap has no interval and is in no sum. Its time counts as observed in epochs
// of 0.11, and where [Segments.Observed] has to keep it. Such beats are added as far as the sums prove
// them, but only up to [Sums.rateIfBlocked], because other epochs lack their time, too.
func (s *Sums) heartRate() *big.Rat {
	if s.REJ == 0 && s.S1 > 0 {
		return times(fraction(s.N, s.S1), 60_000, 1)
	}
	rate := perMinute(s.N+s.REJ, s.OBS)
	if rate == nil {
		return nil
	}
	if gaps := s.provenGaps(); gaps > 0 {
		corrected := slices.MinFunc([]*big.Rat{perMinute(s.N+s.REJ+gaps, s.OBS), s.rateIfBlocked()}, (*big.Rat).Cmp)
		if corrected.Cmp(rate) > 0 {
			rate = corrected
		}
	}
	return plausible(rate)
}

// HeartRate returns the mean heart rate in /min that [Mean] gives for the accepted beats, the sum of their
// intervals, the rejected beats and the observed time. It is absent if there is no plausible rate.
func HeartRate(accepted, ms, rejected, observedSeconds uint64) Decimal {
	s := Sums{N: accepted, S1: ms, REJ: rejected, OBS: observedSeconds}
	return decimal(s.heartRate())
}

// provenGaps returns the least number of gaps in the signal, or 0 if the sums lack M or S1. There are
// N − M runs of accepted intervals. Each but the first follows a rejected beat or a gap.
func (s *Sums) provenGaps() uint64 {
	if !s.Sel.has(valueM) || s.S1 == 0 {
		return 0
	}
	return s.N - min(s.M+s.REJ+1, s.N)
}

// rateIfBlocked returns the rate of all intervals if each rejected one lasted twice the mean of the
// accepted ones, as it does when a beat is blocked, 1/min. S1 must not be 0.
func (s *Sums) rateIfBlocked() *big.Rat {
	accepted := times(fraction(s.N, s.S1), 60_000, 1)
	return accepted.Mul(accepted, fraction(s.N+s.REJ, s.N+2*s.REJ))
}

func perMinute(beats, seconds uint64) *big.Rat { return times(fraction(beats, seconds), 60, 1) }

// plausible returns a rate in 1/min, or nil if it is below slowest.
func plausible(rate *big.Rat) *big.Rat {
	if rate == nil || rate.Cmp(big.NewRat(slowest, 1)) < 0 {
		return nil
	}
	return rate
}

// rateSums returns the sums from which the heart rate follows.
func (t Totals) rateSums() *Sums {
	return &Sums{Sel: selectValues(valueS1, valueM), N: t.N, S1: t.S1, M: t.M, OBS: t.OBS, REJ: t.REJ}
}

func rateOf(t Totals) Decimal { return decimal(t.rateSums().heartRate()) }

// beatsLostToGaps returns how many more beats the heart rate puts into the observed time than were counted.
func (t Totals) beatsLostToGaps() uint64 {
	s := t.rateSums()
	rate := s.heartRate()
	if rate == nil || s.provenGaps() == 0 {
		return 0
	}
	x, _ := rate.Float64()
	return uint64(max(math.Round(x*float64(t.OBS)/60)-float64(t.N+t.REJ), 0))
}

// rateOfAll returns the heart rate of several epochs. It corrects each for its own gaps, because in their
// sum the rejected beats of one irregular hour would conceal the gaps of a day.
func rateOfAll(epochs []Epoch) Decimal {
	var all Totals
	var lost uint64
	for _, e := range epochs {
		all.Add(e.Totals)
		lost += e.beatsLostToGaps()
	}
	if all.REJ == 0 {
		return rateOf(all)
	}
	return decimal(plausible(perMinute(all.N+all.REJ+lost, all.OBS)))
}
