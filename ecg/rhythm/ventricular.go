package rhythm

import (
	"slices"

	"statnet/ecg/rhythm/measure"
)

// Thresholds of scores.
const (
	rhythmOn, rhythmOff = 2 * one, -one / 2 // a ventricular rhythm reaches the first and stays above the second
	fibrillationFrom    = one
	artefactFrom        = one / 2
	beatFrom            = -one / 4

	runBeat, runEnd, runMean = -5 * one / 2, -one, one / 2 // of every beat of a run, of its first and last, and their mean
)

// findVentricular reports ventricular tachycardia and fibrillation.
func (a *analysis) findVentricular() {
	rhythms := a.withoutTremor(a.ventricularRhythms())
	a.shocks = a.recoveries(rhythms)
	for i, s := range rhythms { // one that goes on after a shock remains one episode
		for _, shock := range a.shocks {
			if s.From < shock.From && shock.From < s.To && count(span{From: shock.To, To: s.To}, a.certain) == 0 {
				rhythms[i].To = min(rhythms[i].To, shock.From)
			}
		}
	}
	rhythms = append(rhythms, a.ventricularRuns()...)
	whole := slices.DeleteFunc(a.wholeRuns(), func(r salvo) bool { // most of it is known already
		return slices.ContainsFunc(rhythms, func(s span) bool { return 4*intersect(s, r.span()).Len() > 3*r.span().Len() })
	})
	for _, r := range whole {
		rhythms = append(rhythms, r.span())
		a.countAsVentricular(r)
	}
	a.rhythms = joinSpans(rhythms, hz)
	for _, s := range a.rhythms {
		mark(&a.ventricular, s)
		a.after.ventricular = a.after.ventricular || crosses(s, epochTo)
		a.reportVentricular(s, whole)
	}
}

// ventricularRhythms finds them second by second, so they need no detected beats.
func (a *analysis) ventricularRhythms() (out []span) {
	possible := func(i int) bool {
		return a.Rhythm[i] > rhythmOff && !a.Seconds[i].Missing && !a.Seconds[i].Hum && !a.faint(i)
	}
	certain := func(i int) bool { return a.certain(i) && possible(i) }
	for _, s := range stretches(3, possible) {
		if a.before.ventricular && crosses(s, epochFrom) || s.Len() >= 4*hz && count(s, certain) >= 2 {
			bridge := 5 * hz
			if n := len(out); n > 0 && a.wanes(out[n-1], s.From) {
				bridge = maxWaning
			}
			out = appendJoined(out, s, bridge)
		}
	}
	if n := len(out); n > 0 && out[n-1].To <= epochTo && a.wanes(out[n-1], seconds*hz) {
		out[n-1].To = seconds * hz
	}
	return out
}

// maxWaning is the longest stretch of fine waves that does not end a ventricular rhythm.
const maxWaning = 30 * hz

// wanes reports whether an established rhythm has only become fine from its end until a position: there are
// still small, fast waves, and no QRS complexes.
func (a *analysis) wanes(rhythm span, until int) bool {
	gap := span{From: rhythm.To, To: until}
	coarse := func(i int) bool { return a.Seconds[i].Range > 5*minWave }
	if gap.Len() > maxWaning || count(rhythm, a.certain) < 8 || count(span{From: rhythm.To - 4*hz, To: rhythm.To}, coarse) > 1 {
		return false
	}
	first, end := a.BeatsIn(gap)
	waves := count(gap, func(i int) bool {
		return a.Seconds[i].Range >= minWave && a.Seconds[i].Period > 0 && periodRate(a.Seconds[i].Period) >= flutterFrom
	})
	dominant := func(b measure.Beat) bool { return 2*b.Steep > a.Dominant.Steep() && b.Like > measure.Unit*85/100 }
	return 2*waves*hz > gap.Len() && !slices.ContainsFunc(a.Beats[first:end], dominant)
}

// minWave is the amplitude of the finest fibrillation, µV; anything smaller is asystole.
const minWave = 100

// certain reports whether a second scores high enough to begin a ventricular rhythm.
func (a *analysis) certain(second int) bool { return a.Rhythm[second] > rhythmOn }

// faint reports whether the signal around a second is too small to be told from asystole. Fibrillation
// becomes fine gradually, so small waves straight after huge ones are none.
func (a *analysis) faint(second int) bool {
	limit := min(max(a.Dominant.Size()*15/100, minWave), 2*minWave)
	huge := func(i int) bool { return a.Seconds[i].Range > 20*minWave }
	if count(span{From: (second - 15) * hz, To: second * hz}, huge) >= 5 {
		limit = 3 * minWave
	}
	around := span{From: (second - 2) * hz, To: (second + 3) * hz}
	return count(around, func(i int) bool { return a.Seconds[i].Range < limit }) >= 3
}
