package rhythm

import (
	"slices"

	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// Thresholds of scores.
var (
	RhythmOn, RhythmOff      int32 = 2 * one, -one / 2 // a ventricular rhythm reaches the first and stays above the second
	ArtefactFrom             int32 = one / 2
	BeatFrom                 int32 = 0
	RunBeat, RunEnd, RunMean int32 = -5 * one / 2, -one, one / 2 // of every beat of a run, of its first and last, and their mean
)

const minRunBeats = 4

// findVentricular reports ventricular tachycardia and fibrillation.
func (a *analysis) findVentricular() {
	spans := slices.Concat(a.ventricularRhythms(), a.ventricularRuns())
	for _, s := range joinSpans(spans, hz) {
		mark(&a.ventricular, s)
		a.after.ventricular = a.after.ventricular || crosses(s, epochTo)
		a.reportVentricular(s)
	}
}

// ventricularRhythms finds them second by second, so they need no detected beats.
func (a *analysis) ventricularRhythms() (out []span) {
	possible := func(i int) bool {
		return a.Rhythm[i] > RhythmOff && !a.Seconds[i].Missing && !a.Seconds[i].Hum && !a.faint(i)
	}
	certain := func(i int) bool { return a.Rhythm[i] > RhythmOn && possible(i) }
	for _, s := range stretches(3, possible) {
		if a.before.ventricular && crosses(s, epochFrom) || s.Len() >= 4*hz && count(s, certain) >= 2 {
			out = appendJoined(out, s, 5*hz)
		}
	}
	return out
}

// faint reports whether the signal around a second is too small to be told from asystole.
func (a *analysis) faint(second int) bool {
	limit := min(max(a.Dominant.Size()*15/100, 100), 200) // µV
	around := span{From: (second - 2) * hz, To: (second + 3) * hz}
	return count(around, func(i int) bool { return a.Seconds[i].Range < limit }) >= 3
}

// ventricularRuns finds four or more ventricular beats in a row, at 100/min or more, outside artefact.
func (a *analysis) ventricularRuns() (out []span) {
	const maxInterval = hz * 3 / 4
	var row []int
	for i := range a.Beats {
		b := &a.Beats[i]
		if b.Small {
			continue
		}
		if n := len(row); n > 0 && (a.Beat[i] <= RunBeat || b.Position-a.Beats[row[n-1]].Position > maxInterval) {
			out, row = a.appendRun(out, row), row[:0]
		}
		if a.Beat[i] > RunBeat {
			row = append(row, i)
		}
	}
	return a.appendRun(out, row)
}

// appendRun appends the longest part of a row of beats that is a run.
func (a *analysis) appendRun(runs []span, row []int) []span {
	const maxTrimmed = 3 // beats at each end
	for trimmed := 0; trimmed <= 2*maxTrimmed && len(row)-trimmed >= minRunBeats; trimmed++ {
		for first := max(0, trimmed-maxTrimmed); first <= min(trimmed, maxTrimmed); first++ {
			if part := row[first : first+len(row)-trimmed]; a.isRun(part) {
				return append(runs, span{From: a.Beats[part[0]].Position, To: a.Beats[part[len(part)-1]].Position})
			}
		}
	}
	return runs
}

func (a *analysis) isRun(beats []int) bool {
	first, last, n := beats[0], beats[len(beats)-1], len(beats)
	var score, artefact int32
	for _, i := range beats {
		score, artefact = score+a.Beat[i], artefact+a.Artefact[a.Beats[i].Position/hz]
	}
	return (a.Beats[last].Position-a.Beats[first].Position)*event.VentricularFrom <= (n-1)*60*hz &&
		min(a.Beat[first], a.Beat[last]) > RunEnd && score > int32(n)*RunMean && artefact < int32(n)*ArtefactFrom
}

// ventricularBeats returns the times of the epoch's ventricular beats. In a disturbed signal they must score higher.
func (a *analysis) ventricularBeats() (out []int64) {
	for i := range a.Beats {
		b := &a.Beats[i]
		doubt := min(max(a.Artefact[b.Position/hz]+2*one, 0), 2*one)
		if b.Position >= epochFrom && b.Position < epochTo && !b.Small && a.Beat[i] > BeatFrom+doubt && !a.fibrillation[b.Position/hz] {
			out = append(out, b.At)
		}
	}
	return out
}

// findArtefact reports the time that has a signal but cannot be read.
func (a *analysis) findArtefact() {
	for i := range a.noisy {
		a.noisy[i] = a.Artefact[i] > ArtefactFrom && !a.ventricular[i] && !a.lost[i] && !a.still[i]
	}
	for _, s := range stretches(2, func(i int) bool { return a.noisy[i] }) {
		if s.Len() >= samplesIn(event.PauseOver) {
			a.report(event.Artefact, s, 0)
		}
	}
}

var _ = measure.One
