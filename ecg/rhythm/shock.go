package rhythm

import (
	"slices"

	"statnet/ecg/rhythm/measure"
)

// recoveries returns the spans after steps of the baseline in or just after ventricular rhythms. A
// defibrillator's shock makes such a step, and the detector takes the swings that follow for beats.
func (a *analysis) recoveries(rhythms []span) (out []span) {
	const part = hz / 4
	for _, s := range rhythms {
		for i := max(s.From, hz+part); i < min(s.To+5*hz, len(a.Raw)-hz); i += part {
			if a.stepsAt(i-part, i) {
				out = append(out, span{From: i - part, To: a.settled(i)})
				i = out[len(out)-1].To
			}
		}
	}
	return joinSpans(out, 0)
}

// stepsAt reports whether the baseline steps between two positions by more than the waves before it could.
func (a *analysis) stepsAt(from, to int) bool {
	const minStep, minSlope = 1000, 400 // µV, and µV in two samples
	if steepest(a.Raw[from-2:to]) < minSlope {
		return false
	}
	before, after := a.Raw[from-hz:from], a.Raw[to:to+hz/2]
	if max(after[0]-before[hz-1], before[hz-1]-after[0]) < minStep/2 {
		return false
	}
	step := measure.Median(slices.Clone(after)) - measure.Median(slices.Clone(before))
	return max(step, -step) > max(minStep, measure.PeakToPeak(before)*5/4, measure.PeakToPeak(after)/2)
}

// settled returns where the baseline has come to rest for two seconds, three to ten seconds later.
func (a *analysis) settled(from int) int {
	const maxDrift = 500 // µV
	baseline := func(i int) int32 { return a.Raw[i] - a.Signal[i] }
	end := from + 3*hz
	for ; end < min(from+10*hz, len(a.Raw)-2*hz); end += hz / 4 {
		if measure.PeakToPeak([]int32{baseline(end), baseline(end + hz), baseline(end + 2*hz)}) < maxDrift {
			break
		}
	}
	return end
}

func (a *analysis) recovering(position int) bool {
	return slices.ContainsFunc(a.shocks, func(s span) bool { return s.From <= position && position < s.To })
}

// isQRS reports whether a detection is a heartbeat. After a shock it must be steep, and resemble another.
func (a *analysis) isQRS(b *measure.Beat) bool {
	return !b.Small && (!a.recovering(b.Position) || max(b.Like, b.Twin) > measure.Unit*92/100 && 2*b.Steep > a.Dominant.Steep())
}
