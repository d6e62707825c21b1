package dashboard

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/config"
	"statnet/roles/querier"
)

// A query must fit one rule of the policy, so the page Today joins several results. This file decides
// from which of them each patient's row comes.

// grantedPatients returns the present patients whose trends a querier may see, in natural order.
func grantedPatients(c *config.Cluster, id string) []string {
	patients := querier.PatientsOf(querier.DividePatients(c, id, false))
	slices.SortFunc(patients, web.CompareNatural)
	return patients
}

// wholeDay is the length from which a trend counts as a day. Windows shrink to whole epochs, and one day a year has 23 hours.
const wholeDay = 22 * time.Hour

// compareDays orders results by how much of a day they show, and then by how far they reach.
func compareDays(a, b entry) int {
	return cmp.Or(cmp.Compare(min(a.windowLength(), wholeDay), min(b.windowLength(), wholeDay)), a.end().Compare(b.end()))
}

// newestDay returns the best result, by [compareDays], among those that match, or nil. Among equals it is
// the one that was queried last.
func newestDay(entries []entry, matches func(entry) bool) (best *entry) {
	for i, e := range entries {
		if !e.hasTrends() || !matches(e) {
			continue
		}
		if best == nil || compareDays(e, *best) > 0 {
			best = &entries[i]
		}
	}
	return best
}

// sources holds the result from which each patient's row comes.
type sources struct {
	window    span // of the page
	byPatient map[string]*entry
}

// findSources gives each patient her newest day, and the page the window that most of these share. A trend
// of one patient that shows less of that window does not replace her result for it; see [entry.mayReplace].
func findSources(entries []entry, patients []string) sources {
	s := sources{byPatient: map[string]*entry{}}
	for _, p := range patients {
		if e := newestDay(entries, func(e entry) bool { return e.includes(p) }); e != nil {
			s.byPatient[p] = e
		}
	}
	if len(s.byPatient) == 0 {
		return s
	}
	s.window = commonWindow(s.byPatient)
	for p, newest := range s.byPatient {
		if !newest.mayReplace(s.window) {
			s.byPatient[p] = cmp.Or(newestDay(entries, func(e entry) bool { return e.includes(p) && e.window() == s.window }), newest)
		}
	}
	return s
}

// mayReplace reports whether a result may stand in for one of another window. It must contain that
// window, be a day that is as long, or be longer than both the window and an hour of ECG.
func (e entry) mayReplace(window span) bool {
	if e.windowLength() >= wholeDay {
		return !e.window().isShorterThan(window)
	}
	contains := len(subtract([]span{window}, e.window())) == 0
	return contains || e.windowLength() > max(window.length(), time.Hour)
}

// commonWindow returns the window that most patients have. Among equals, that of a query about more patients wins.
func commonWindow(byPatient map[string]*entry) span {
	sharing := map[span]int{}
	for _, e := range byPatient {
		sharing[e.window()]++
	}
	return slices.MaxFunc(slices.Collect(maps.Values(byPatient)), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(sharing[a.window()], sharing[b.window()]), cmp.Compare(len(a.covered), len(b.covered)),
			compareDays(*a, *b), cmp.Compare(a.windowLength(), b.windowLength()))
	}).window()
}

// lastAnswered returns the newest day that covers any of a patient's time, if her source does not. Otherwise it returns nil.
func (s sources) lastAnswered(entries []entry, patient string) *entry {
	covers := func(e entry) bool { return len(e.covered[patient]) > 0 }
	if e := s.byPatient[patient]; e == nil || covers(*e) {
		return nil
	}
	return newestDay(entries, covers)
}
