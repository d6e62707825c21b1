package notify

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// The thresholds of a notice follow the telemetry grades of JAMA Intern Med 175:1416 (2015), table 2.
const (
	pauseOver = 5 * time.Second
	slowBelow = 35  // 1/min
	fastAbove = 180 // 1/min
)

// grade is a kind of dangerous event. The state stores these names.
type grade string

const (
	fibrillation grade = "vf"
	asystole     grade = "asystole"
	sustainedVT  grade = "vt"
	longPause    grade = "pause"
	slowRate     grade = "slow"
	fastRate     grade = "fast"
)

// grades is in order of urgency.
var grades = []grade{fibrillation, asystole, sustainedVT, longPause, slowRate, fastRate}

// After a notice, a patient's next events wait for so long, lest one patient wear the staff out.
const (
	graveDeferral = 30 * time.Minute // of the same grade
	deferral      = 6 * time.Hour    // of the same grade, and of lower ones that are not grave
)

func (g grade) isGrave() bool { return g == fibrillation || g == asystole || g == sustainedVT }

// gradeOf returns the grade of an event in a window that ends at a time; ok is false if it needs no notice.
func gradeOf(e stat.Event, windowEnd time.Time) (g grade, ok bool) {
	switch {
	case e.Pattern != "":
		return "", false
	case e.Kind == event.VentricularFibrillation:
		return fibrillation, true
	case e.Kind == event.Asystole:
		return asystole, !e.Disturbed
	case e.Kind == event.VentricularTachycardia:
		return sustainedVT, e.Duration() >= event.Sustained || endsWithSignal(e, windowEnd)
	case e.Kind == event.Pause:
		return longPause, e.Duration() > pauseOver && !e.Disturbed
	case e.Kind == event.Bradycardia:
		return slowRate, e.HeartRate > 0 && e.HeartRate < slowBelow
	case e.Kind == event.Tachycardia:
		return fastRate, e.HeartRate > fastAbove
	}
	return "", false
}

// endsWithSignal reports whether an event was not seen to end because the signal did. If only the window has cut it
// off, the next round sees the rest.
func endsWithSignal(e stat.Event, windowEnd time.Time) bool {
	return e.Ongoing && windowEnd.Sub(e.To) > time.Second
}

// isDeferred reports whether a grade must wait, given when each was last in a notice about the patient.
func (g grade) isDeferred(told map[grade]time.Time, now time.Time) bool {
	if g.isGrave() {
		return !hasPassed(graveDeferral, told[g], now)
	}
	sameOrHigher := grades[:slices.Index(grades, g)+1]
	return slices.ContainsFunc(sameOrHigher, func(h grade) bool { return !hasPassed(deferral, told[h], now) })
}
