package querier

import (
	"errors"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier/failure"
	"statnet/stat"
)

// Under a grain of whole days, a window of 24 hours that ends now holds none of them. Such a window
// therefore moves back to the last midnight (UTC), where any other shrinks.

// daysOf returns the length in seconds of a grain of whole days, or 0 for any other grain.
func daysOf(grain config.Duration) int64 {
	if g := int64(grain.Std() / time.Second); g%day == 0 {
		return g
	}
	return 0
}

func isHourly(s stat.Statistic) bool { return s == series || s == stat.Profile }

// FitsGrain reports whether a rule's grain allows the request's statistic for a window of some length that
// ends now, at every time of day.
func (a Request) FitsGrain(grain config.Duration, length time.Duration) bool {
	switch {
	case a.Spec.Statistic == stat.Trend:
		return grain <= config.DefaultGrain
	case isHourly(a.Spec.Statistic) && grain.CommonStep(hour) != hour:
		return false
	}
	a.EndsNow = true
	_, err := a.onGrain(Window{record.WindowGrain, record.WindowGrain + int64(length/time.Second)}, grain) // loses most at its start
	return err == nil
}

// onGrain returns the window that a rule's grain allows in place of w, the request's window in whole epochs.
func (a Request) onGrain(w Window, grain config.Duration) (Window, error) {
	g := daysOf(grain)
	switch {
	case g == 0:
	case isHourly(a.Spec.Statistic):
		return Window{}, failure.New(failure.HoursNotAllowed{Statistic: string(a.Spec.Statistic), Grain: grain})
	case a.EndsNow && w.To-w.From >= g:
		to := w.To / g * g
		return Window{to - (w.To-w.From)/g*g, to}, nil
	}
	return snapToPolicyGrain(w, grain)
}

// movedWarnings says so if [Request.onGrain] has moved the request's window to w. Nothing else makes a
// query begin before its request.
func (a Request) movedWarnings(w Window) []string {
	if w.From >= a.From.Unix() || w.From%day != 0 || w.To%day != 0 {
		return nil
	}
	first, last := time.Unix(w.From, 0).UTC().Format(time.DateOnly), time.Unix(w.To-day, 0).UTC().Format(time.DateOnly)
	days := "day, " + first
	if first != last {
		days = "days, " + first + " to " + last
	}
	return []string{fmt.Sprintf("The policy allows only whole days (UTC), so the window is the last whole %s.", days)}
}

// nameNextDay adds to the error of a moved window that has too few heartbeats when it will next have others.
func (q *Querier) nameNextDay(ask Request, err error) {
	e, isFailure := errors.AsType[*failure.Error](err)
	if !isFailure || !ask.EndsNow || !lacksHeartbeats(e) {
		return
	}
	rule, _ := q.setSubject(new(record.Query), ask) // the query has got past its errors
	g := daysOf(rule.Grain)
	w, invalid := ask.onGrain(Window{ask.From.Unix(), ask.To.Unix()}, rule.Grain)
	if g == 0 || invalid != nil {
		return
	}
	var proven int64
	q.Ledger.View(func(s *fsm.State) { proven = int64(s.ProofsFrom()) })
	end := max(w.To+g, (proven+g-1)/g*g+w.To-w.From)
	e.Days = &failure.WholeDays{From: time.Unix(w.From, 0), To: time.Unix(w.To, 0), Next: time.Unix(end, 0).Add(EpochDelay)}
}

// lacksHeartbeats reports whether a query has failed because too few patients were admitted, recorded or proven
// in its window.
func lacksHeartbeats(e *failure.Error) bool {
	switch k := e.Kind.(type) {
	case failure.NoStays, failure.TooFewStays, failure.TooFewRecorded, failure.TooFewOthers:
		return true
	case failure.StaysRefused:
		return k.Rule == "P3"
	case failure.PolicyRefusal:
		return k.Rule == "P3" || k.Rule == "P9"
	case failure.NoResult:
		return k.Query.Outcome == record.OutcomeCohortTooSmall || errors.Is(e, failure.ErrNoData)
	}
	return false
}
