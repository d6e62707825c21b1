package rhythm

import (
	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// flutterFrom is the rate from which a ventricular rhythm is flutter, 1/min.
const flutterFrom = 270

// reportVentricular divides a ventricular rhythm into fibrillation and tachycardia. Tachycardia that
// borders on fibrillation stands by itself only if it is sustained.
func (a *analysis) reportVentricular(whole span, runs []salvo) {
	sustained := samplesIn(event.Sustained)
	// The smoothing of the scores adds a second at each end. In a long rhythm, a brief disorder does not count.
	least := min(12*hz, max(samplesIn(event.MinFibrillation)+2*hz, whole.Len()/2))
	var fibrillation []span
	for _, s := range stretches(0, func(i int) bool { return a.mostlyChaotic(i, whole) }) {
		if s = intersect(s, whole); s.Len() >= least && count(s, a.certain) >= 6 {
			fibrillation = appendJoined(fibrillation, s, sustained)
		}
	}
	for i, s := range fibrillation {
		if s.From-whole.From < sustained {
			s.From = whole.From
		}
		if whole.To-s.To < sustained {
			s.To = whole.To
		}
		fibrillation[i] = s
		mark(&a.fibrillation, s)
		a.report(event.VentricularFibrillation, s, 0)
	}
	for _, s := range without(whole, fibrillation) {
		a.report(event.VentricularTachycardia, s, a.ventricularRate(s, runs))
	}
}

// mostlyChaotic reports whether most of the nine seconds around one, as far as they lie in a rhythm, are chaotic.
func (a *analysis) mostlyChaotic(second int, rhythm span) bool {
	around := intersect(span{From: (second - 4) * hz, To: (second + 5) * hz}, rhythm)
	return around.Len() > 0 && 2*count(around, a.chaotic)*hz > around.Len()
}

// chaotic reports whether a second is fibrillation or flutter. The classifier decides only where the
// waves have no clear period, or one between 200/min and flutterFrom.
func (a *analysis) chaotic(second int) bool {
	s := &a.Seconds[second]
	switch rate := periodRate(s.Period); {
	case s.Periodic >= measure.Unit*8/10 && rate < 200:
		return false
	case s.Periodic >= measure.Unit/2 && rate >= flutterFrom:
		return true
	}
	return a.model.Fibrillation.Score(s.Features[:]) > fibrillationFrom
}

// periodRate converts a period in 1/one samples to a rate, 1/min.
func periodRate(period int32) int { return int((60*hz*one + period/2) / max(period, 1)) }

// ventricularRate returns the rate of a ventricular tachycardia, or 0 if it cannot be measured. The
// detector loses beats in fast, wide rhythms, so the period of the signal comes first; the beats count
// only if no interval suggests a lost or an extra one, or if one of the runs has restored them.
func (a *analysis) ventricularRate(s span, runs []salvo) int {
	for _, r := range runs {
		if from, to := a.detectedIn(r); to-from < len(r) && 4*intersect(r.span(), s).Len() > 3*s.Len() {
			return periodRate(int32(r.span().Len() * one / (len(r) - 1)))
		}
	}
	if in := inEpoch(s); in.Len() >= 10*hz {
		s = in
	}
	var periods, intervals []int32
	for i := s.From/hz + 1; i < s.To/hz-1; i++ {
		if a.Seconds[i].Periodic > measure.Unit/2 {
			periods = append(periods, a.Seconds[i].Period)
		}
	}
	from, to := a.BeatsIn(span{From: s.From, To: s.To + 1})
	for i := from + 1; i < to; i++ {
		intervals = append(intervals, int32(a.Beats[i].Position-a.Beats[i-1].Position)*one)
	}
	period, _ := typicalPeriod(periods)
	interval, regular := typicalPeriod(intervals)
	periodic := len(periods) >= 3 && 3*len(periods)*hz >= s.Len()
	alternating := 100*regular >= 90*len(intervals) && 2*period >= 3*interval // two shapes make one period
	if !periodic || alternating {
		if len(intervals) < minRunBeats-1 || 100*regular < 75*len(intervals) {
			return 0
		}
		period = interval
	}
	if rate := periodRate(period); rate >= event.VentricularFrom {
		return rate
	}
	return 0
}

// typicalPeriod returns the mean of the values within a third of their median, and how many those are.
func typicalPeriod(v []int32) (period int32, n int) {
	median := measure.Median(v)
	var sum int64
	for _, x := range v {
		if 3*max(x-median, median-x) <= median {
			sum, n = sum+int64(x), n+1
		}
	}
	return int32(sum / int64(max(n, 1))), n
}
