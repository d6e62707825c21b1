package rhythm

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

// This file searches noise for the patient's own beats. If they march through it, it is no ventricular rhythm. If none
// could hide in it, it is a pause.

var (
	likeOwnBeat    = measure.Likeness{Correlation: measure.Unit * 70 / 100, Least: 60, Most: 160}
	likeHiddenBeat = measure.Likeness{Correlation: measure.Unit * 85 / 100, Least: 15, Most: 200}
)

// withoutTremor returns the rhythms that are not tremor, and turns the others into artefact. A mistake here hides
// fibrillation, so each doubt keeps the rhythm.
func (a *analysis) withoutTremor(rhythms []span) (kept []span) {
	const soon = 90 * time.Second
	a.after.mayResume = a.before.mayResume
	for _, s := range rhythms {
		if !a.mayResumeRhythm(s) && a.ownBeatsMarchThrough(s) {
			a.dismiss(s)
			continue
		}
		a.after.sustained = a.after.sustained || s.Len() >= samplesIn(event.Sustained)
		a.after.mayResume = max(a.after.mayResume, a.Time(s.To)+soon.Microseconds())
		kept = append(kept, s)
	}
	return kept
}

// mayResumeRhythm reports whether a span follows a ventricular rhythm so soon that this may never have ended. During
// such a rhythm, a pacing spike can become the dominant beat.
func (a *analysis) mayResumeRhythm(s span) bool {
	return a.before.sustained || a.after.sustained || a.Time(s.From) < a.after.mayResume
}

func (a *analysis) dismiss(s span) {
	for i, end := secondsOf(span{From: s.From - hz, To: s.To + hz}); i < end; i++ {
		a.Artefact[i], a.tremor[i] = maxScore, true
	}
	if in := inEpoch(s); in.Len() > 0 {
		a.dismissed = append(a.dismissed, event.Event{Kind: event.Artefact, From: a.Time(in.From), To: a.Time(in.To)})
	}
}

// ownBeatsMarchThrough reports whether the patient's own beats go on through a span at their usual rate.
func (a *analysis) ownBeatsMarchThrough(s span) bool {
	const longestUnseen = 4 * hz
	switch {
	case !a.Dominant.Known(), s.Len() < 3*hz:
		return false
	case !a.Smooth(s): // then any wave of it may pass for a beat, as in flutter after smooth beats
		return false
	}
	rr := a.Dominant.RR()
	beats := a.Copies(span{From: s.From - 2*rr, To: s.To + 2*rr}, likeOwnBeat)
	unseen := 0
	for _, gap := range without(s, usualIntervals(beats, rr)) {
		if gap.Len() >= longestUnseen {
			return false
		}
		unseen += gap.Len()
	}
	return 100*unseen <= 30*s.Len() && a.AreWholeBeats(beats)
}

// usualIntervals returns the time between beats that follow each other after about rr samples, or twice that.
func usualIntervals(beats []int, rr int) (out []span) {
	for i := 1; i < len(beats); i++ {
		if d := beats[i] - beats[i-1]; 60*rr <= 100*d && 100*d <= 230*rr {
			out = appendJoined(out, span{From: beats[i-1], To: beats[i]}, 0)
		}
	}
	return out
}

// holdsNoBeat reports whether a gap follows the patient's own beats, and its noise is too light to hide one.
func (a *analysis) holdsNoBeat(gap span) bool {
	const longest = 20 * hz
	switch {
	case !a.Dominant.Known(), a.Dominant.Size() < minBeat:
		return false
	case gap.From == 0, gap.To >= seconds*hz, gap.Len() > longest:
		return false
	case a.jolts(gap), !a.followsOwnBeats(gap):
		return false
	}
	inner := span{From: gap.From + afterBeat, To: gap.To - beforeBeat}
	return a.hasOnlyLightNoise(inner) && len(a.Copies(inner, likeHiddenBeat))*2*hz < inner.Len()
}

// followsOwnBeats reports whether the three beats before a gap have the dominant beat's shape and size.
func (a *analysis) followsOwnBeats(gap span) bool {
	const n = 3
	beats, size := a.beatsBefore(gap.From+1, n), a.Dominant.Size()
	isOther := func(b *measure.Beat) bool {
		sameSize := 3*b.Size > 2*size && 2*b.Size < 3*size
		return b.Like <= measure.Unit*85/100 || !sameSize
	}
	return len(beats) == n && !slices.ContainsFunc(beats, isOther)
}

// hasOnlyLightNoise reports whether each fifth of a second moves by at most 60 % of the dominant beat, and its slow
// part, which a wide beat would have, by at most 25 %.
func (a *analysis) hasOnlyLightNoise(s span) bool {
	const part = hz / 5
	size := a.Dominant.Size()
	for i := s.From; i+part < s.To; i += part / 5 {
		var slow [part]int32
		for k := range slow {
			slow[k] = mean(a.Signal[i+k-2 : i+k+3])
		}
		if 100*measure.PeakToPeak(a.Signal[i:i+part]) > 60*size || 100*measure.PeakToPeak(slow[:]) > 25*size {
			return false
		}
	}
	return true
}
