package dashboard

import (
	"net/url"
	"slices"
	"time"

	"statnet/chain/receipt"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// A patient's row and report come from one result, which may lack time that others have. This file
// finds the events that would stay hidden in those, so that no query takes one off the page Today.

// rowEvent is an event of a row's course that needs a look.
type rowEvent struct {
	stat.Event
	verdict        string
	isNew, isGrave bool // see [found.settles] and [patient.isGrave]
}

func (e rowEvent) needsReview() bool { return e.isNew && e.verdict == "" }

// shows reports whether seen leaves nothing to add about an event of another result, from a time on.
func (seen rowEvent) shows(e rowEvent, since int64) bool {
	switch {
	case !isSameEvent(seen.Event, e.Event):
		return false
	case isWithin(e.Event, seen.Event):
		return true
	case e.Priority() < seen.Priority(): // a window has cut it short
		return false
	}
	differsOnlyEarlier := !seen.To.Before(e.To) && seen.From.Unix() <= since
	return differsOnlyEarlier || seen.needsReview()
}

// otherResult has the new events of a patient that the result of her row lacks.
type otherResult struct {
	row    row
	events []rowEvent // most urgent first; not empty
}

// Text words the events. Their times have the weekday, as in a week, because the result may be of another day than the page.
func (o otherResult) Text() string {
	var events []storedEvent
	for _, e := range o.events {
		events = append(events, storedEvent{review: review{Event: e.Event, Current: &reading{Verdict: e.verdict}}, isDangerous: e.isGrave})
	}
	end := o.row.day.To()
	return describeStoredEvents(events, patient{From: end.AddDate(0, 0, -7), To: end})
}

// Window describes the result's window.
func (o otherResult) Window() string { return o.row.day.Window() }

// Address returns the address of the patient's report in the result.
func (o otherResult) Address() string {
	return "/patients/" + url.PathEscape(o.row.Patient) + "?of=" + o.row.day.ID
}

// finding returns what [report.CourseFinding.Compare] needs of the events.
func (o otherResult) finding() report.CourseFinding {
	f := report.CourseFinding{Events: []stat.Event{o.events[0].Event}}
	if end := o.row.open.Ended; end != nil && slices.ContainsFunc(o.events, func(e rowEvent) bool { return e.Event == *end }) {
		f.Ended = end
	}
	return f
}

func (o otherResult) compare(p otherResult) int { return o.finding().Compare(p.finding()) }

// hasUrgent reports whether a course leads with an urgent event, or has a heartbeat or a signal that has ended.
func hasUrgent(courses report.Courses) bool {
	return slices.ContainsFunc(courses, func(c report.Course) bool {
		return c.Finding.Ended != nil || len(c.Finding.Events) > 0 && c.Finding.Events[0].Urgent()
	})
}

// timeLacking returns the parts of a period about which a row's result says nothing.
func (r row) timeLacking(period span) []span {
	hides := func(reason string) bool {
		return reason != "" && reason != stat.NotAdmitted && reason != receipt.MissingData
	}
	if hides(r.Summary.Missing) {
		return []span{period}
	}
	known := []span{r.day.window()}
	for _, a := range r.Summary.Absences {
		if hides(a.Reason) {
			known = subtract(known, span{a.From.Unix(), a.To.Unix()})
		}
	}
	lacking := []span{period}
	for _, s := range known {
		lacking = subtract(lacking, s)
	}
	return lacking
}

// mayLackUrgent reports whether a result can have an urgent event that a row lacks, outside the time
// that it lacks: because it knows of later time or of late data, or has the beginning of the event.
func (r row) mayLackUrgent(e entry) bool {
	switch {
	case !e.urgent:
		return false
	case e.end().After(r.day.To()), !e.Asked().Before(r.day.Asked()):
		return true
	}
	isCut := func(v rowEvent) bool { return v.BeganEarlier && v.Urgent() }
	return e.begin().Before(r.day.From()) && slices.ContainsFunc(r.events, isCut)
}

// findOthers sets a row's Others. They have the new events that it lacks: all of those in a period,
// and the urgent ones after it. ok is false if a result cannot be read.
func (l rowLoader) findOthers(r *row, period span) (ok bool) {
	var all []otherResult
	ok, lacking := true, r.timeLacking(period)
	for i, e := range l.entries {
		if e.ID == r.day.ID || !e.hasCourses() || !overlapAny(e.covered[r.Patient], []span{{period.from, openEnd}}) {
			continue
		}
		if !overlapAny(e.covered[r.Patient], lacking) && !r.mayLackUrgent(e) {
			continue // most results are superseded, and opening one is slow
		}
		other, err := l.load(&l.entries[i], r.Patient)
		if err != nil {
			l.workspace.node.Log.Warn("cannot read a stored result", "err", err)
			ok = false
			continue
		}
		events := slices.DeleteFunc(slices.Clone(other.events), func(v rowEvent) bool {
			return !r.mustShow(v, other, period, lacking)
		})
		if events = omitShown(events, r.events, period.from); len(events) > 0 {
			all = append(all, otherResult{other, events})
		}
	}
	slices.SortStableFunc(all, otherResult.compare)
	var shown []rowEvent
	for _, o := range all {
		if o.events = omitShown(o.events, shown, period.from); len(o.events) > 0 {
			r.Others, shown = append(r.Others, o), append(shown, o.events...)
		}
	}
	slices.SortStableFunc(r.Others, otherResult.compare)
	r.IsGrave = r.IsGrave || r.anyEvent(func(e rowEvent) bool { return e.isNew && e.isGrave })
	return ok
}

// mustShow reports whether an event of another row concerns a row that lacks some of a period.
func (r row) mustShow(e rowEvent, other row, period span, lacking []span) bool {
	switch {
	case !e.isNew, !e.To.After(time.Unix(period.from, 0)):
		return false
	case e.Urgent():
		return true
	case e.Kind.Unread(): // the end of the signal counts while it is the latest news
		return other.day.To().After(r.day.To())
	}
	return e.IsEpisode() && overlapAny([]span{{e.From.Unix(), e.To.Unix()}}, lacking)
}

func omitShown(events, shown []rowEvent, since int64) []rowEvent {
	return slices.DeleteFunc(events, func(e rowEvent) bool {
		return slices.ContainsFunc(shown, func(seen rowEvent) bool { return seen.shows(e, since) })
	})
}

// rankByOthers moves a row up for the events of its Others. If they are the most urgent, they lead it.
func (r *row) rankByOthers() {
	if len(r.Others) == 0 {
		return
	}
	r.group = lookFirst
	worst := r.Others[0]
	if f := worst.finding(); f.Compare(r.open) < 0 {
		r.Text = joinSentences("In the time of this chart: "+r.Head, r.Text)
		r.Head, r.open, r.ECG, r.IsLedByOther = worst.Text(), f, "", true
		if leading := worst.row.open.Leading(); *leading == f.Events[0] {
			r.ECG = worst.row.ECG
		}
	}
	for _, o := range r.Others {
		if o.finding().Ended != nil {
			r.Advice = joinSentences(o.row.open.Advice)
		}
	}
}

// anyEvent reports whether an event of the row or of its Others satisfies a condition.
func (r row) anyEvent(is func(rowEvent) bool) bool {
	return slices.ContainsFunc(r.events, is) || slices.ContainsFunc(r.Others, func(o otherResult) bool { return slices.ContainsFunc(o.events, is) })
}
