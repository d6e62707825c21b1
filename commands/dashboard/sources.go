package dashboard

import (
	"cmp"
	"slices"
	"time"

	"statnet/commands/query/explain"
	"statnet/config"
	"statnet/roles/querier"
	"statnet/stat"
)

// A query must fit one rule of the policy, so the page Today joins several results. This file decides
// from which of them each patient's row comes.

// grantedPatients returns the present patients whose trends a querier may see, in natural order.
func grantedPatients(c *config.Cluster, id string) []string {
	patients := querier.PatientsOf(querier.DividePatients(c, id, false))
	slices.SortFunc(patients, compareNatural)
	return patients
}

// wholeDay is the length from which a course counts as a day. Windows shrink to whole epochs, and one day a year has 23 hours.
const wholeDay = 22 * time.Hour

// compareDays orders results by how much of a day they show, and then by how far they reach.
func compareDays(a, b entry) int {
	return cmp.Or(cmp.Compare(min(a.windowLength(), wholeDay), min(b.windowLength(), wholeDay)), a.end().Compare(b.end()))
}

// newestDay returns the index of the best result, by [compareDays], among those that match; -1 if none does.
// Among equals it is the one that was queried last.
func newestDay(entries []entry, matches func(entry) bool) int {
	best := -1
	for i, e := range entries {
		if !e.hasCourses() || !matches(e) {
			continue
		}
		if best < 0 || compareDays(e, entries[best]) > 0 {
			best = i
		}
	}
	return best
}

// source is a result with the patients whose rows come from it.
type source struct {
	entry
	patients []string
}

// findSources returns the newest day of each patient. The window that most patients share comes first.
func findSources(entries []entry, patients []string) (sources []source) {
	for _, p := range patients {
		i := newestDay(entries, func(e entry) bool { return e.includes(p) })
		if i < 0 {
			continue
		}
		known := slices.IndexFunc(sources, func(s source) bool { return s.ID == entries[i].ID })
		if known < 0 {
			known, sources = len(sources), append(sources, source{entry: entries[i]})
		}
		sources[known].patients = append(sources[known].patients, p)
	}
	sharing := map[span]int{}
	for _, s := range sources {
		sharing[s.window()] += len(s.patients)
	}
	slices.SortStableFunc(sources, func(a, b source) int {
		return cmp.Or(cmp.Compare(sharing[b.window()], sharing[a.window()]), compareDays(b.entry, a.entry), cmp.Compare(len(b.patients), len(a.patients)))
	})
	return sources
}

// failedQuery is a query of at least a day's trend that has brought no result.
type failedQuery struct {
	patients []string
	until    time.Time // the end of its window
	why      string
}

// findFailures returns the failed queries among the stored ones, and then those of the tasks, which
// include the queries that were never sent.
func findFailures(entries []entry, tasks []task) (out []failedQuery) {
	for _, e := range entries {
		if !e.isCourse() || e.hasCourses() {
			continue
		}
		why := explain.Text{What: e.Answer() + "; see Results"}
		if e.Shown != nil && e.Shown.Why != nil {
			why = *e.Shown.Why
		}
		if e.windowLength() >= wholeDay {
			out = append(out, failedQuery{e.Patients, e.end(), describeFailure(why)})
		}
	}
	for _, t := range tasks {
		if t.Statistic == stat.Course && t.Why != nil {
			out = append(out, failedQuery{t.failed, t.until, describeFailure(*t.Why)})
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

// whyFailed says why a patient has no result after a time, or returns "" if no query for that has failed.
func whyFailed(failures []failedQuery, patient string, after time.Time) string {
	latest := failedQuery{until: after}
	for _, f := range failures {
		if f.until.After(latest.until) && slices.Contains(f.patients, patient) {
			latest = f
		}
	}
	return latest.why
}
