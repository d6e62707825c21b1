package rhythm

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/ecg/rhythm/measure"
)

const (
	// maxAsystole is how long a signal without beats is reported as asystole; then it is signal_lost.
	maxAsystole = time.Hour

	// A gap is judged without the T wave of the beat before it and the P wave of the one after it.
	afterBeat, beforeBeat = hz * 6 / 10, hz * 3 / 10
)

// findGaps divides the time without beats into that in which the heart stood still and lost signal.
func (a *analysis) findGaps() {
	lost := slices.Clone(a.Holes)
	ventricular := stretches(0, func(i int) bool { return a.ventricular[i] })
	for _, whole := range a.betweenBeats() {
		for _, gap := range without(whole, ventricular) {
			if gap.Len() <= samplesIn(event.PauseOver) {
				continue
			}
			if gap.From = a.reportStill(gap); gap.Len() > 0 {
				lost = append(lost, gap)
			}
		}
	}
	for _, s := range joinSpans(lost, 0) {
		if mark(&a.lost, s); s.Len() >= samplesIn(event.PauseOver) {
			a.report(event.SignalLost, s, 0)
		}
	}
}

// betweenBeats returns the long spans without a QRS complex, those at the window's ends included.
func (a *analysis) betweenBeats() (out []span) {
	last := 0
	add := func(next int) {
		if next-last > samplesIn(event.PauseOver) {
			out = append(out, span{From: last, To: next})
		}
		last = next
	}
	for i := range a.Beats {
		if b := &a.Beats[i]; !b.Small {
			add(b.Position)
		}
	}
	add(seconds * hz)
	return out
}

// reportStill reports the first part of a gap as a pause or an asystole if the heart stood still in it,
// and returns where that part ends.
func (a *analysis) reportStill(gap span) (end int) {
	since, arrest := a.Time(gap.From), a.followsVentricular(gap)
	continued := a.before.still && crosses(gap, epochFrom)
	switch {
	case continued:
		since, arrest = a.before.stillSince, a.before.arrest
	case gap.From == 0 || !arrest && !a.beginsCalmly(gap):
		return gap.From
	}
	still := span{From: gap.From, To: a.liveUntil(gap, arrest)}
	still.To = int(min(int64(still.To), (since+maxAsystole.Microseconds()-a.Time(0))/measure.Step))
	if still.Len() <= samplesIn(event.PauseOver) || !continued && !a.quiet(still) {
		return gap.From
	}
	kind := event.Pause
	if time.Duration(a.Time(still.To)-since)*time.Microsecond >= event.MinAsystole {
		kind = event.Asystole
	}
	a.report(kind, still, 0)
	mark(&a.still, still)
	if crosses(still, epochTo) {
		a.after.still, a.after.stillSince, a.after.arrest = true, since, arrest
	}
	return still.To
}

// followsVentricular reports whether the half minute before a gap had a ventricular rhythm.
func (a *analysis) followsVentricular(gap span) bool {
	return count(span{From: gap.From - 30*hz, To: gap.From}, func(i int) bool { return a.ventricular[i] }) >= 8
}

// liveUntil returns where the electrodes stop delivering a signal in a gap. After a ventricular rhythm a
// flat line is not taken for that.
func (a *analysis) liveUntil(gap span, arrest bool) int {
	end := gap.To
	for _, h := range a.Holes {
		if intersect(h, gap).Len() > 0 {
			end = min(end, max(h.From, gap.From))
		}
	}
	for _, dead := range stretches(0, func(i int) bool { return a.Seconds[i].Hum || a.Seconds[i].Flat && !arrest }) {
		if dead = intersect(dead, gap); dead.Len() >= 2*hz {
			end = min(end, dead.From)
		}
	}
	return end
}

// loud reports whether half a second moves as much as a small QRS complex would.
func (a *analysis) loud(from int) bool {
	v := a.Signal[from:min(from+hz/2+1, len(a.Signal))]
	steepest := int32(0)
	for i := 2; i < len(v); i++ {
		steepest = max(steepest, v[i]-v[i-2], v[i-2]-v[i])
	}
	return measure.PeakToPeak(v) > max(200, a.Dominant.Size()*4/10) || steepest > max(40, a.Dominant.Steep()*3/10)
}

// loudShare returns the percentage of loud half seconds among the first n of a gap.
func (a *analysis) loudShare(gap span, n int) int {
	loud, all := 0, 0
	for i := gap.From + afterBeat; i+hz/2 < gap.To-beforeBeat && all < n; i += hz / 2 {
		if all++; a.loud(i) {
			loud++
		}
	}
	return 100 * loud / max(all, 1)
}

func (a *analysis) quiet(gap span) bool { return a.loudShare(gap, 24) < 30 }

// beginsCalmly reports whether a gap follows clean beats without the jolt of an electrode that comes off.
func (a *analysis) beginsCalmly(gap span) bool {
	const minSize, jolt, step = 250, 1000, 700 // µV
	size := a.Dominant.Size()
	if !a.Dominant.Known() || size < minSize || a.loudShare(gap, 6) > 0 {
		return false
	}
	start := gap.From + afterBeat
	before, first := a.Raw[max(0, gap.From-3*hz):start], a.Raw[start:min(start+3*hz, gap.To-beforeBeat)]
	shift := measure.Median(slices.Clone(before)) - measure.Median(slices.Clone(first))
	if measure.PeakToPeak(first) >= jolt || max(shift, -shift) >= step || measure.PeakToPeak(before) >= 3*size+jolt {
		return false
	}
	var likeness []int32
	_, last := a.BeatsIn(span{To: gap.From + 1})
	for i := last - 1; i >= 0 && len(likeness) < 3; i-- {
		if b := &a.Beats[i]; !b.Small {
			likeness = append(likeness, max(b.Twin, b.Like))
		}
	}
	return measure.Median(likeness) > measure.Unit*9/10
}
