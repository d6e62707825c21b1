package stat

import (
	"strconv"

	"statnet/ecg/event"
)

// Limits from which the mean rate of an epoch is unreliable, s.
const (
	unreliableVT   = 10 // the detector loses beats in fast wide rhythms
	unreliableFlat = 30 // observed time without a signal, which lowers the rate
)

// RejectedPerEctopicBeat is how many intervals an ectopic beat can cost: its own, the pause after it, and the next.
const RejectedPerEctopicBeat = 3

// rateUnreliable reports whether the analysis of the ECG shows that the epoch's beats were not counted right.
func (e Epoch) rateUnreliable() bool {
	if !e.ecgAnalysed() {
		return false
	}
	t := e.ECG.Totals
	return t[event.VentricularFibrillation].Count > 0 || t[event.Asystole].Count > 0 || t[event.VentricularTachycardia].Seconds >= unreliableVT ||
		2*t[event.Artefact].Seconds > EpochSeconds-t[event.SignalLost].Seconds || e.flatSeconds() >= unreliableFlat ||
		e.rejectionsUnexplained()
}

// flatSeconds returns the time that was observed but had no signal. A loss of signal is timed from beat to beat,
// so it includes up to one interval on either side of a gap. That time is left out: lost frames would
// otherwise make the slowest rates unreliable first, and hide a heart block.
func (e Epoch) flatSeconds() int {
	lost, unobserved := e.ECG.Totals[event.SignalLost], EpochSeconds-int(min(e.OBS, EpochSeconds))
	besideGaps := min(lost.Count*2*MaxRR/1000, unobserved)
	return lost.Seconds - unobserved - besideGaps
}

// rejectionsUnexplained reports whether most intervals were rejected and too few remain to judge the rhythm,
// while a tenth of the signal looks like artefact. The detector then counts other waves as beats, such as tall
// T waves. AF and ectopic beats, which cost up to three intervals each, explain rejections and keep their rate.
func (e Epoch) rejectionsUnexplained() bool {
	t, ectopic := e.ECG.Totals, uint64(e.ECG.VentricularBeats+e.ECG.SupraventricularBeats)
	return e.REJ > e.N+RejectedPerEctopicBeat*ectopic && e.M < MinRhythmPairs &&
		10*uint64(t[event.Artefact].Seconds) >= e.OBS && 2*uint64(t[event.AtrialFibrillation].Seconds) < e.OBS
}

// MeanRate returns the heart rate to report, 1/min: that of all beats, without the epochs
// whose rate is unreliable. Slowest and Fastest ignore the same epochs.
func (c PatientTrend) MeanRate() Decimal {
	for _, f := range c.FiveMinutes {
		if f.RateUnreliable {
			return meanRate(c.FiveMinutes)
		}
	}
	return c.HeartRate
}

// meanRate returns the rate of all beats in the epochs whose rate is reliable; absent if there are none.
func meanRate(five []FiveMinutes) Decimal {
	var beats, minutes float64
	for _, f := range five {
		if rate, ok := f.HeartRate.Float(); ok && rate > 0 && !f.RateUnreliable {
			observed := float64(f.ObservedSeconds) / 60
			beats, minutes = beats+rate*observed, minutes+observed
		}
	}
	if minutes == 0 {
		return ""
	}
	return Decimal(strconv.FormatFloat(beats/minutes, 'f', 3, 64)) // readers round it again
}

// VentricularShare returns the ventricular beats as a share of all beats in the analysed epochs; ok is
// false if there are no such beats.
func (c PatientTrend) VentricularShare() (share float64, ok bool) {
	var beats uint64
	for _, f := range c.FiveMinutes {
		if f.ECGAnalysed {
			beats += max(f.Beats, f.VentricularBeats)
		}
	}
	return float64(c.VentricularBeats) / float64(max(beats, 1)), beats > 0
}

// SupraventricularShare is like [PatientTrend.VentricularShare] for supraventricular beats.
func (c PatientTrend) SupraventricularShare() (share float64, ok bool) {
	var beats uint64
	for _, f := range c.FiveMinutes {
		if f.AtrialAnalysed() {
			beats += max(f.Beats, f.SupraventricularBeats)
		}
	}
	return float64(c.SupraventricularBeats) / float64(max(beats, 1)), beats > 0
}

// setVariability sets the figures of the accepted intervals, as [Summary] has them for one patient. They are
// absent below two beats, and for sums that no intervals can have.
func (c *PatientTrend) setVariability(t Totals) {
	v := computation{spec: Spec{Signal: RR}, s: &Sums{N: t.N, S1: t.S1, S2: t.S2}}.variance()
	if v == nil || v.Sign() < 0 {
		return
	}
	c.RRMean, c.RRVariance, c.RRSDNN = decimal(fraction(t.S1, t.N)), decimal(v), root(v)
	c.RRRMSSD, c.RRPNN50 = root(fraction(t.D2, t.M)), decimal(fraction(t.NN50, t.M))
}
