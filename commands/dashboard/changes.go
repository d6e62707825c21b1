package dashboard

import (
	"cmp"
	"html/template"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/roles/querier/report/chart"
)

// addChanges sets the Change of each entry, relative to the same query's previous window.
func addChanges(entries []entry) []entry {
	ordered := byWindow(entries)
	for i, e := range ordered {
		if before := slices.IndexFunc(ordered[i+1:], func(o *entry) bool { return o.key == e.key }); before >= 0 {
			e.Change, e.moved = describeChange(*ordered[i+1+before], *e)
		}
	}
	return entries
}

// byWindow returns the entries that have a page, ordered by the start of their window and then by
// the time of the query, newest first.
func byWindow(entries []entry) (out []*entry) {
	for i := range entries {
		if entries[i].Readable() {
			out = append(out, &entries[i])
		}
	}
	slices.SortStableFunc(out, func(a, b *entry) int {
		return cmp.Or(b.Shown.From.Compare(a.Shown.From), b.Asked().Compare(a.Asked()))
	})
	return out
}

// firstFigure returns the first figure, by which results are compared. ok is false if the rhythm could
// not be judged, or the figure is only a bound ("at least 9.0"). Stored pages of every release hold
// their figures as text.
func (e entry) firstFigure() (f report.Figure, x float64, ok bool) {
	if !e.hasLeadingFigure() || e.Shown.Page.Finding != nil && e.Shown.Page.Finding.Unjudged {
		return f, 0, false
	}
	f = e.Shown.Page.WithAllIntervalsFirst().Figures[0]
	x, err := strconv.ParseFloat(strings.ReplaceAll(f.Value, "\u202f", ""), 64)
	return f, x, err == nil
}

// describeChange says how the first figure has moved from before to after, and how much their windows
// overlap. Results from different numbers of patients are not compared. moved is false if the
// figure cannot be compared, or is unchanged and no patient has new AF.
func describeChange(before, after entry) (text string, moved bool) {
	is, y, ok := after.firstFigure()
	was, x, both := before.firstFigure()
	switch {
	case !ok || !both || is.Name != was.Name:
		return "", false
	case after.isCourse() && after.windowLength() < wholeDay: // a calm hour after an event is no recovery
		return "", false
	case before.Shown.Page.Whom != after.Shown.Page.Whom:
		return "not comparable: different patients", false
	case x == y:
		text = "as before"
	case y > x:
		text = "up from " + strings.TrimSpace(was.Value+" "+was.Unit)
	default:
		text = "down from " + strings.TrimSpace(was.Value+" "+was.Unit)
	}
	aboutAF, newAF := describeNewAF(before.af, after.af)
	text += aboutAF
	_, earlierEnd := before.resultWindow()
	from, to := after.resultWindow()
	switch shared := earlierEnd.Sub(from); {
	case shared >= to.Sub(from):
		text += "; the same hours"
	case shared >= record.WindowGrain*time.Second:
		text += "; " + report.ShortLength(shared) + " in common"
	}
	return text, x != y || newAF
}

// news is a query whose result for the latest window differs from the one before.
type news struct {
	Title, Value, Unit, Text string
	Look                     bool
	Trend                    template.HTML
}

// newsOf returns at most three changes, those with a finding first.
func newsOf(entries []entry) (out []news) {
	seen := map[string]bool{}
	ordered := byWindow(entries)
	for i, e := range ordered {
		f, _, _ := e.firstFigure()
		if seen[e.key] || e.Shown.Page.Stopped() {
			continue
		}
		seen[e.key] = true
		if !e.moved {
			continue
		}
		var values []float64
		for _, old := range slices.Backward(ordered[i:]) {
			if was, x, ok := old.firstFigure(); ok && was.Name == f.Name && old.key == e.key && old.Shown.Page.Whom == e.Shown.Page.Whom {
				values = append(values, x)
			}
		}
		out = append(out, news{Title: e.Whom + ": " + strings.ToLower(f.Name[:1]) + f.Name[1:] + ", " + e.Window(), Value: f.Value, Unit: f.Unit, Text: strings.TrimSuffix(e.Change+"; "+f.Note, "; "), Look: e.Look(),
			Trend: chart.Trend(values[max(0, len(values)-12):])})
	}
	slices.SortStableFunc(out, func(a, b news) int { return trueFirst(a.Look, b.Look) })
	return out[:min(3, len(out))]
}

// trueFirst is a comparison function that sorts true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
