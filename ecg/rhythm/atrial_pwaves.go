package rhythm

import "statnet/ecg/rhythm/measure"

// These constants turn the signal ahead of a beat into evidence against AF. They were chosen by
// hand on the development records.
const (
	emptyEvidence = 9 * one / 2 // for AF, if the signal is flat
	sizeStep      = 4           // µV in two samples of a repeated wave that cancel one unit of that
	maxSize       = 30 * one    // of such a wave, 1/One µV in two samples
	likeWeight    = 8           // of the squared correlation, which keeps a small, clean P wave
	maxAbsence    = 5 * one / 4 // a lead may show no P waves, so their absence proves little
	edgeMargin    = 7 * one / 4 // by which P waves on one side of an interval may be weaker than around it
)

// wideDelay is the time by which a wide complex repolarises later, ms.
const wideDelay = 60

// weighPWaves sets the pWave of each interval. The beat after a ventricular one ends no interval,
// but the pause before it shows its P wave best, so it counts with the next interval.
func (a *analysis) weighPWaves(intervals []interval) {
	tEnd := endOfTWave(intervals)
	beats := make([]measure.Ahead, 0, len(intervals))
	owners := make([]*interval, 0, len(intervals)) // of those beats
	last := -1                                     // the previous QRS complex
	for i := range a.Beats {
		b := &a.Beats[i]
		for len(intervals) > 0 && intervals[0].To < b.Position {
			intervals = intervals[1:]
		}
		if len(intervals) == 0 {
			break
		}
		if !a.isQRS(b) {
			continue
		}
		afterVentricular := last >= 0 && a.resumesConduction(last, i)
		if afterVentricular || b.Position == intervals[0].To {
			sinceT := int32((b.At-a.Beats[last].At)/1000) - tEnd
			if afterVentricular || a.Dominant.IsWide() {
				sinceT -= wideDelay
			}
			beats = append(beats, measure.Ahead{Beat: b, SinceT: sinceT})
			owners = append(owners, &intervals[0])
		}
		last = i
	}
	a.CompareAhead(beats)
	for i, owner := range owners {
		owner.pWave += weighAhead(&beats[i])
	}
}

// resumesConduction reports whether beat last is ventricular, and beat next is readable and is not.
func (a *analysis) resumesConduction(last, next int) bool {
	conducted := a.Beat[next] <= beatFrom
	return a.Beat[last] > beatFrom && conducted && !a.unreadable(a.Beats[next].Position/hz)
}

// endOfTWave returns the time from an R peak to the end of its T wave at the median rate, ms. From
// 50 to 150/min, the line is within 10 ms of Fridericia's formula for a corrected time of 400 ms.
func endOfTWave(intervals []interval) int32 {
	rr := make([]int32, len(intervals))
	for i, v := range intervals {
		rr[i] = v.ms
	}
	return 235 + measure.Median(rr)/6
}

// weighAhead returns the evidence against AF ahead of one beat. A wave that repeats counts by its
// size and by its likeness. A quiet signal without one counts for AF, and noise, which would hide
// one, for nothing.
func weighAhead(p *measure.Ahead) int32 {
	if !p.Visible {
		return 0
	}
	repeated := p.Activity / 16 * p.Like / (one / 16) // the division is split to fit 32 bits
	bySize := min(max(repeated, -maxSize), maxSize) / sizeStep
	like := max(p.Like, 0)
	byLikeness := likeWeight * like * like / one
	return bySize + byLikeness + p.LogActivity() - emptyEvidence
}

// pWaveEvidence returns the evidence against AF in the P waves around interval i. They must repeat
// on both sides of it, or the sinus beats beside an episode would shorten it.
func pWaveEvidence(pWaves []int32, i int) int32 {
	around := func(before, after int) int32 { return mean(pWaves[max(i-before, 0):min(i+after+1, len(pWaves))]) }
	near := around(4, 4)
	if near <= 0 {
		return max(near, -maxAbsence)
	}
	weakerSide := min(around(8, 0), around(0, 8))
	return max(min(near, weakerSide+edgeMargin), 0)
}
