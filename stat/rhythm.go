package stat

// Limits of an epoch whose rhythm can be classified.
const (
	MinRhythmPairs   = 16  // pairs of accepted neighbours
	MinRhythmSeconds = 150 // observed seconds: half of the epoch

	// MaxEpochPauses bounds the pauses that an epoch counts.
	MaxEpochPauses = 127
	// MinPause is the exclusive lower bound of a pause, in ms. An interval longer than MaxRR is in no
	// other sum.
	MinPause = MaxRR
	// MaxPause is the longest one, ms: a longer interval counts as lost signal.
	MaxPause = 30_000
)

// CountRhythm classifies the rhythm of one epoch, whose sums t must hold, and
// counts it in t:
//
//	analysable = M >= 16  and  OBS >= 150
//	irregular  = analysable  and  3·NIRR > M  and  NIRR + 5·(N − M) > M + REJ
//
// In atrial fibrillation the accepted pairs are irregular, too; among ectopic beats
// they are the regular ones. N − M counts runs of accepted beats: fibrillation makes
// many short runs, one ectopic beat costs three rejections and one run.
//
// The constants were chosen on data/af/epochs.csv; how often the rule is wrong there
// and on other records is in the manual.
func (t *Totals) CountRhythm() {
	t.Analysable, t.Irregular = 0, 0
	if t.M < MinRhythmPairs || t.OBS < MinRhythmSeconds {
		return
	}
	t.Analysable = 1
	if 3*t.NIRR > t.M && t.NIRR+5*(t.N-t.M) > t.M+t.REJ {
		t.Irregular = 1
	}
}

// Limits of fast and slow time, ms: 100/min and 50/min. Both are edges of
// histogram bins.
const (
	fastBelow = 600
	slowFrom  = 1200
)

// pace returns the time in fast and in slow intervals, each counted as the middle of
// its bin.
func pace(bins *[NumBins]uint64) (fast, slow uint64) {
	for k, n := range bins {
		from, to := uint64(BinEdge(k)), uint64(BinEdge(k+1))
		switch {
		case to <= fastBelow:
			fast += n * (from + to) / 2
		case from >= slowFrom:
			slow += n * (from + to) / 2
		}
	}
	return fast, slow
}

// burden lists the components of SelRhythm, and the heart rate.
func (c computation) burden() Members {
	var m Members
	c.rhythm(&m)
	m.add("heart_rate", decimal(c.s.heartRate()), "1/min")
	return m
}

// rhythm adds the rhythm figures to m, if the query asks for them.
func (c computation) rhythm(m *Members) {
	s := c.s
	if !c.spec.Rhythm && c.spec.Statistic != Burden {
		return
	}
	m.add("irregular_burden", decimal(fraction(s.Irregular, s.Analysable)), unitRatio)
	m.add("analysable_seconds", decimal(whole(s.Analysable*EpochSeconds)), "s")
	m.add("pauses_over_3s", decimal(whole(s.Pauses)), "pauses")
	time := max(s.S1, 1000*s.OBS) // that of rejected beats may have been fast, slow or neither, but for pauses
	m.add("fast_share", decimal(fraction(min(s.Fast, time), time)), unitRatio)
	m.add("slow_share", decimal(fraction(min(s.Slow+MinPause*s.Pauses, time), time)), unitRatio)
}
