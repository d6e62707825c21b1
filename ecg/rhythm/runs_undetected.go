package rhythm

import "statnet/ecg/rhythm/measure"

// appendUndetected appends a run of low, wide beats between the last usual beat and a position. The detector goes
// by slope, so it found only those in row, or none, and the run looks like a gap.
func (a *analysis) appendUndetected(runs []salvo, row, before []int, until int) []salvo {
	const maxGap = 10 * hz
	last := &a.Beats[before[len(before)-1]]
	gap := span{From: last.Position + hz*3/10, To: min(until-hz/4, last.Position+maxGap)}
	if gap.Len() < hz || last.Like < measure.Unit*9/10 || a.Artefact[gap.From/hz] >= cleanBelow || a.typicalOf(before).score >= runBeat {
		return runs
	}
	var best salvo
	for _, seed := range a.seeds(row, a.positions(before), gap) {
		if r := salvo(a.Train(seed, gap)); len(r) > len(best) && r.isSteadyTachycardia() {
			best = r
		}
	}
	if best == nil || !a.isClean(best.span()) || !best.isFasterThan(a.positions(before)) {
		return runs
	}
	if from, to := a.detectedIn(best); 4*(to-from) > 3*len(best) {
		return runs // the detector found most of them, so they have been judged by their shape
	}
	return append(runs, best)
}

// seeds returns the positions in a gap that may be beats of an undetected run: those of row, or else the steepest.
func (a *analysis) seeds(row []int, before salvo, gap span) salvo {
	const maxSeeds = 8
	last := before.span().To
	if len(row) == 0 {
		if seed := a.steepestAt(gap); !a.Alike(seed, last) {
			return salvo{seed}
		}
		return nil
	}
	first := &a.Beats[row[0]]
	late := first.Position - last - before.interval()
	marches := 10*max(late, -late) < before.interval() && 5*first.Steep > 4*a.Dominant.Steep() // as normal beats do through artefact
	if marches || len(row) > maxSeeds || a.typicalOf(row).score < -2*one {
		return nil
	}
	return a.positions(row)
}

// steepestAt returns the position of the largest slope in a span.
func (a *analysis) steepestAt(s span) (position int) {
	top := int32(-1)
	for i := s.From; i < s.To; i++ {
		if slope := steepest(a.Signal[i-1 : i+2]); slope > top {
			position, top = i, slope
		}
	}
	return position
}
