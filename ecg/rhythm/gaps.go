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

	// No pause is reported after beats under minBeat. Those under smallBeat are not loud, so a gap is compared with them. Both are in µV.
	minBeat, smallBeat = 100, 250
)

// findGaps divides the time without beats into that in which the heart stood still and lost signal.
func (a *analysis) findGaps() {
	lost := slices.Clone(a.Holes)
	for _, whole := range a.betweenBeats() {
		for _, gap := range without(whole, a.rhythms) {
			if gap.Len() <= samplesIn(event.PauseOver) {
				continue
			}
			if gap.From = a.reportStill(gap); gap.Len() > 0 {
				lost = append(lost, gap)
			}
		}
	}
	for _, shock := range a.shocks {
		if count(shock, func(i int) bool { return a.still[i] }) == 0 {
			lost = append(lost, shock)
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
		if b := &a.Beats[i]; a.isQRS(b) {
			add(b.Position)
		}
	}
	add(seconds * hz)
	return out
}

// standstill is a time in which the heart did not beat.
type standstill struct {
	since, until int64 // Unix µs
	arrest       bool  // it followed a ventricular rhythm
}

// reportStill reports the first part of a gap as a pause or an asystole if the heart stood still in it,
// and returns where that part ends.
func (a *analysis) reportStill(gap span) (end int) {
	s := standstill{since: a.Time(gap.From), arrest: a.followsVentricular(gap)}
	continued := a.before.still != nil && crosses(gap, epochFrom)
	beatless := a.holdsNoBeat(gap)
	switch last := a.lastAsystole; {
	case continued:
		s = *a.before.still
	case last != nil && s.since-last.until < time.Second.Microseconds() && !a.jolts(gap): // an escape beat
		s = *last
	case beatless:
	case gap.From == 0 || !s.arrest && !a.beginsCalmly(gap):
		return gap.From
	}
	still := span{From: gap.From, To: a.liveUntil(gap, s.arrest)}
	still.To = int(min(int64(still.To), (s.since+maxAsystole.Microseconds()-a.Time(0))/measure.Step))
	if still.Len() <= samplesIn(event.PauseOver) {
		return gap.From
	}
	if certain := continued || beatless; !certain && !a.quiet(still) {
		return gap.From
	}
	kind := event.Pause
	if s.until = a.Time(still.To); still.Len() >= samplesIn(event.MinAsystole) {
		kind, a.lastAsystole = event.Asystole, &s
	}
	a.report(kind, still, 0)
	mark(&a.still, still)
	if crosses(still, epochTo) {
		a.after.still = &s
	}
	return still.To
}

// followsVentricular reports whether the half minute before a gap had a ventricular rhythm.
func (a *analysis) followsVentricular(gap span) bool {
	return count(span{From: gap.From - 30*hz, To: gap.From}, func(i int) bool { return a.ventricular[i] && a.certain(i) }) >= 6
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
	for _, dead := range stretches(0, func(i int) bool { return a.Seconds[i].Hum || a.Seconds[i].Flat && (!arrest || a.recovering(i*hz)) }) {
		if dead = intersect(dead, gap); dead.Len() >= 2*hz {
			end = min(end, dead.From)
		}
	}
	return end
}

// loud reports whether half a second moves as much as a small QRS complex would.
func (a *analysis) loud(from int) bool {
	v := a.Signal[from:min(from+hz/2+1, len(a.Signal))]
	if a.recovering(from) { // the baseline moves by itself
		return steepest(v) > max(100, a.Dominant.Steep()/2)
	}
	return measure.PeakToPeak(v) > max(200, a.Dominant.Size()*4/10) || steepest(v) > max(40, a.Dominant.Steep()*3/10)
}

// steepest returns the largest change within two samples.
func steepest(v []int32) (change int32) {
	for i := 2; i < len(v); i++ {
		change = max(change, v[i]-v[i-2], v[i-2]-v[i])
	}
	return change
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

// jolts reports whether a gap begins with the movement of an electrode that comes off.
func (a *analysis) jolts(gap span) bool {
	const jolt, step = 1000, 700 // µV
	start := gap.From + afterBeat
	before, first := a.Raw[max(0, gap.From-3*hz):start], a.Raw[start:min(start+3*hz, gap.To-beforeBeat)]
	shift := measure.Median(slices.Clone(before)) - measure.Median(slices.Clone(first))
	return measure.PeakToPeak(first) >= jolt || max(shift, -shift) >= step || measure.PeakToPeak(before) >= 3*a.Dominant.Size()+jolt
}

// beginsCalmly reports whether a gap begins quietly and after clean beats. Ectopic beats often precede a
// standstill, so the majority of the last eight will do if there is no artefact.
func (a *analysis) beginsCalmly(gap span) bool {
	beats := a.beatsBefore(gap.From+1, 8)
	size, steep := a.ownAmplitude(beats)
	if size < minBeat || a.loudShare(gap, 6) > 0 || a.jolts(gap) {
		return false
	}
	if (size < smallBeat || !a.Dominant.Known()) && a.mayHideBeats(gap, size, steep) {
		return false
	}
	noisy := func(b *measure.Beat) bool { return a.Artefact[b.Position/hz] >= artefactFrom }
	mostlyClean := func(beats []*measure.Beat) bool {
		clean := 0
		for _, b := range beats {
			if b.Size >= min(smallBeat, size*2/3) && (b.Like > measure.Unit*85/100 || b.Twin > measure.Unit*95/100) && !noisy(b) {
				clean++
			}
		}
		return 2*clean > len(beats)
	}
	return mostlyClean(beats[:min(3, len(beats))]) || mostlyClean(beats) && !slices.ContainsFunc(beats, noisy)
}

// beatsBefore returns up to n QRS complexes before a position, the latest first.
func (a *analysis) beatsBefore(position, n int) (beats []*measure.Beat) {
	_, end := a.BeatsIn(span{To: position})
	for i := end - 1; i >= 0 && len(beats) < n; i-- {
		if b := &a.Beats[i]; a.isQRS(b) {
			beats = append(beats, b)
		}
	}
	return beats
}

// ownAmplitude returns the size and slope of the dominant beat. A wide tachycardia never yields one, and
// then they are the medians of the given beats, or 0 for fewer than three.
func (a *analysis) ownAmplitude(beats []*measure.Beat) (size, steep int32) {
	if a.Dominant.Known() {
		return a.Dominant.Size(), a.Dominant.Steep()
	}
	if len(beats) < 3 {
		return 0, 0
	}
	var sizes, slopes []int32
	for _, b := range beats {
		sizes, slopes = append(sizes, b.Size), append(slopes, b.Steep)
	}
	return measure.Median(sizes), measure.Median(slopes)
}

// mayHideBeats reports whether the first three seconds of a gap move enough for beats of a size and slope.
func (a *analysis) mayHideBeats(gap span, size, steep int32) bool {
	v := a.Signal[gap.From+afterBeat : min(gap.From+afterBeat+3*hz, gap.To-beforeBeat)]
	return 3*measure.PeakToPeak(v) > 2*size || 5*steepest(v) > 2*steep
}
