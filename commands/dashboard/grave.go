package dashboard

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// These thresholds are those of a notice, in commands/notify/grade.go.
const (
	slowBelow        = 35  // 1/min
	fastAbove        = 180 // 1/min
	fastVTFrom       = 15 * time.Second
	vtBeforeLossFrom = 10 * time.Second
	lossFrom         = 5 * time.Minute
)

// isGrave reports whether the patient has a new event that notifies, or a signal that ends without
// a heartbeat. A signal that is merely lost is usually that of a resident who is out of range.
func (p patient) isGrave() bool {
	switch {
	case p.Open.Ended != nil && p.Open.Ended.Kind != event.SignalLost:
		return true
	case len(stat.PauseRuns(p.Open.Events)) > 0:
		return true
	}
	return slices.ContainsFunc(p.Open.Events, p.isDangerous) || slices.ContainsFunc(p.Open.Events, p.precedesLoss)
}

// isDangerous reports whether an event notifies by itself.
func (p patient) isDangerous(e stat.Event) bool {
	if e.Pattern != "" && e.Pattern != stat.SlowRate {
		return false
	}
	switch e.Kind {
	case event.VentricularFibrillation:
		return true
	case event.Asystole:
		return !e.Disturbed
	case event.Pause:
		return e.Duration() > stat.LongPauseOver && !e.Disturbed
	case event.VentricularTachycardia:
		isFast := e.HeartRate > fastAbove && e.Duration() >= fastVTFrom
		return isFast || e.Duration() >= event.Sustained || e.Ongoing
	case event.Bradycardia:
		return p.hasRate(e, func(rate int) bool { return rate > 0 && rate < slowBelow })
	case event.Tachycardia:
		return p.hasRate(e, func(rate int) bool { return rate > fastAbove })
	}
	return false
}

// hasRate reports whether the mean rate of an event, or that of an epoch within it, matches.
func (p patient) hasRate(e stat.Event, matches func(rate int) bool) bool {
	return matches(e.HeartRate) || slices.ContainsFunc(p.FiveMinutes, func(f stat.FiveMinutes) bool {
		rate, ok := f.RateWithin(e)
		return ok && matches(rate)
	})
}

// precedesLoss reports whether a lasting loss of signal follows an urgent event.
func (p patient) precedesLoss(e stat.Event) bool {
	isShortVT := e.Kind == event.VentricularTachycardia && e.Duration() < vtBeforeLossFrom
	lost := p.SignalLostAfter(e)
	if isShortVT || lost == nil {
		return false
	}
	return lost.Ongoing || lost.Duration() >= lossFrom
}
