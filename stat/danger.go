package stat

import (
	"cmp"
	"slices"
	"time"

	"statnet/ecg/event"
)

// A dangerous event sends a notice, and colours its patient's row on Today. These thresholds and
// [LongPauseOver] follow the telemetry grades of JAMA Intern Med 175:1416 (2015), table 2.
const (
	dangerousBelow = 35  // 1/min
	dangerousAbove = 180 // 1/min
)

// These thresholds are our own.
const (
	fastVTFrom = 15 * time.Second // VT over dangerousAbove counts as sustained

	// A loss of signal after an urgent event may be a collapse. Shorter runs of VT are too common, and a
	// loose electrode imitates them.
	DangerousLossFrom = 5 * time.Minute
	MaxLossGap        = 30 * time.Second // noise passes for beats now and then
	vtBeforeLossFrom  = 10 * time.Second
)

// IsDangerous reports whether an event of a trend that ends at a time is dangerous by itself.
func (c PatientTrend) IsDangerous(e Event, windowEnd time.Time) bool {
	if e.Pattern != "" && e.Pattern != SlowRate {
		return false
	}
	switch e.Kind {
	case event.VentricularFibrillation:
		return true
	case event.Asystole:
		return !e.Disturbed
	case event.VentricularTachycardia:
		isFast := e.HeartRate > dangerousAbove && e.Duration() >= fastVTFrom
		return isFast || e.Duration() >= event.Sustained || endsWithSignal(e, windowEnd)
	case event.Pause:
		return e.Duration() > LongPauseOver && !e.Disturbed
	case event.Bradycardia:
		return c.IsUnder(e, dangerousBelow)
	case event.Tachycardia:
		return slices.Max(c.ratesOf(e)) > dangerousAbove
	}
	return false
}

// endsWithSignal reports whether an event was not seen to end because the signal did. If only the window has cut it
// off, a later window shows the rest.
func endsWithSignal(e Event, windowEnd time.Time) bool {
	return e.Ongoing && windowEnd.Sub(e.To) > time.Second
}

// IsUnder reports whether the mean of a bradycardia, or one of its epochs, is under a rate.
func (c PatientTrend) IsUnder(e Event, limit int) bool {
	return slices.ContainsFunc(c.ratesOf(e), func(rate int) bool { return rate > 0 && rate < limit })
}

// ratesOf returns the mean rate of an episode and the reliable rates of the epochs within it, 1/min. The mean of
// hours can hide the worst five minutes.
func (c PatientTrend) ratesOf(e Event) []int {
	rates := []int{e.HeartRate}
	for _, f := range c.FiveMinutes {
		if rate, ok := f.RateWithin(e); ok {
			rates = append(rates, rate)
		}
	}
	return rates
}

// WorstRate returns the lowest rate of a bradycardia or the highest of a tachycardia, of its mean and
// its reliable epochs, 1/min. For any other event it returns the mean.
func (c PatientTrend) WorstRate(e Event) int {
	rates := slices.DeleteFunc(c.ratesOf(e), func(rate int) bool { return rate == 0 })
	switch {
	case len(rates) == 0:
	case e.Kind == event.Bradycardia:
		return slices.Min(rates)
	case e.Kind == event.Tachycardia:
		return slices.Max(rates)
	}
	return e.HeartRate
}

// WithWorstRate returns the first of one or more events of one kind that has their worst rate.
func (c PatientTrend) WithWorstRate(events []Event) Event {
	byRate := func(a, b Event) int { return cmp.Compare(c.WorstRate(a), c.WorstRate(b)) }
	if events[0].Kind == event.Bradycardia {
		return slices.MinFunc(events, byRate)
	}
	return slices.MaxFunc(events, byRate)
}

// Notifies reports whether an event is dangerous, by itself or with the loss of signal after it.
func (c PatientTrend) Notifies(e Event, windowEnd time.Time) bool {
	_, precedesLoss := c.DangerousLossAfter(e, windowEnd)
	return precedesLoss || c.IsDangerous(e, windowEnd)
}

// DangerousLossAfter returns the lasting loss of signal that follows an urgent event, if there is one.
// Without a heartbeat a strap sends noise, so artefact counts as a loss.
func (c PatientTrend) DangerousLossAfter(e Event, windowEnd time.Time) (loss Event, ok bool) {
	isShortVT := e.Kind == event.VentricularTachycardia && e.Duration() < vtBeforeLossFrom
	if !e.Urgent() || e.Pattern != "" || isShortVT {
		return Event{}, false
	}
	for _, run := range c.unreadRuns(e.From, windowEnd) {
		if run.From.Sub(e.To) <= lossBeside && run.Duration() >= DangerousLossFrom {
			return run, true
		}
	}
	return Event{}, false
}

// unreadRuns joins the losses of signal and the artefact that begin from some time on, across gaps of up to MaxLossGap.
func (c PatientTrend) unreadRuns(from, windowEnd time.Time) (runs []Event) {
	var unread []Event
	for _, e := range c.Events {
		if e.Kind.Unread() && !e.From.Before(from) {
			unread = append(unread, e)
		}
	}
	slices.SortFunc(unread, func(a, b Event) int { return a.From.Compare(b.From) })
	for _, e := range unread {
		if e.Kind == event.SignalLost && e.Ongoing { // only artefact and further losses follow it
			e.To = windowEnd
		}
		switch last := len(runs) - 1; {
		case last < 0 || e.From.Sub(runs[last].To) > MaxLossGap:
			runs = append(runs, e)
		case e.To.After(runs[last].To):
			runs[last].To = e.To
		}
	}
	return runs
}
