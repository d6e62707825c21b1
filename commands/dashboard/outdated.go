package dashboard

import (
	"slices"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/roles/querier/explain"
	"statnet/stat"
)

// A row may say "nothing new" only of the time that the doctor has asked about. This file finds the rows that cannot.

// failedQuery is a query of at least a day's trend that has brought no result.
type failedQuery struct {
	patients []string
	window   span
	asked    time.Time
	why      string
}

// findFailures returns the failed queries among the stored ones, and then those of the tasks, which
// include the queries that were never sent.
func findFailures(entries []entry, tasks []task) (out []failedQuery) {
	for _, e := range entries {
		if !e.isTrend() || e.hasTrends() {
			continue
		}
		why := explain.Text{What: e.Answer() + "; see Results"}
		if e.Shown != nil && e.Shown.Why != nil {
			why = *e.Shown.Why
		}
		if e.windowLength() >= wholeDay {
			out = append(out, failedQuery{e.Patients, e.window(), e.Asked(), describeFailure(why)})
		}
	}
	for _, t := range tasks {
		if t.Statistic == stat.Trend && t.Why != nil {
			out = append(out, failedQuery{t.failed, t.window, t.Asked, describeFailure(*t.Why)})
		}
	}
	return out
}

// describeFailure returns what a row says about its patient's failed query. A query has no result if none of
// its patients was recorded, which is how a lost signal shows in a patient who is queried alone.
func describeFailure(why explain.Text) string {
	if why.IsNothingRecorded() {
		return "The last query found no recording. Check the patient first, then the patch."
	}
	return joinSentences("The last query brought no result", why.What)
}

// outdates reports whether the query should have replaced a row.
func (f failedQuery) outdates(r row) bool {
	switch {
	case !slices.Contains(f.patients, r.Patient):
		return false
	case r.day == nil:
		return true
	case f.window.to == r.day.window().to:
		return r.day.window().isShorterThan(f.window) && f.asked.After(r.day.Asked())
	}
	return f.window.to > r.day.window().to
}

// markOutdated says so if the patient's last query has failed, or her result lacks a part of the page's window.
func (r *row) markOutdated(failures []failedQuery, wanted span) {
	switch i := slices.IndexFunc(failures, func(f failedQuery) bool { return f.outdates(*r) }); {
	case i >= 0:
		r.outdate(failures[i].why, failures[i].window)
	case r.day == nil:
		r.outdate("No query has included this patient yet. Repeat the query.", wanted)
	case r.day.window().to < wanted.to, r.day.window().isShorterThan(wanted):
		r.outdate("The last query did not include this patient. Repeat the query.", wanted)
	}
}

// outdate says why a row does not show the wanted window. It keeps a finding, but no longer counts as nothing new.
func (r *row) outdate(why string, wanted span) {
	r.Outdated = why
	if r.day == nil {
		return
	}
	known, unknown := "Before that: ", "Nothing is known since "+web.FormatDateTime(r.day.To(), time.Now())
	if has := r.day.window(); has.to >= wanted.to && has.from > wanted.from {
		known, unknown = "Since then: ", "Nothing is known before "+web.FormatDateTime(r.day.From(), time.Now())
	}
	if r.Unknown = unknown; r.group == lookFirst {
		return
	}
	if r.isConfirmed {
		r.Text, r.group = joinSentences(r.Text, unknown), unjudged
		return
	}
	r.Head, r.Text, r.group = unknown, joinSentences(known+r.Head, r.Text), unjudged
}
