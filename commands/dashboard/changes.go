package dashboard

import (
	"cmp"
	"html/template"
	"slices"
	"strconv"
	"strings"
	"time"

	"statnet/chain/record"
	"statnet/internal/report"
	"statnet/internal/report/chart"
)

// compared says of each answer how it differs from that about the time before.
func compared(entries []entry) []entry {
	ordered := byWindow(entries)
	for i, e := range ordered {
		if before := slices.IndexFunc(ordered[i+1:], func(o *entry) bool { return o.key == e.key }); before >= 0 {
			e.Change, e.moved = change(*ordered[i+1+before], *e)
		}
	}
	return entries
}

// byWindow are the answers whose window begins latest first, whenever they were asked for;
// of the same window that asked for last.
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

// figure is the number by which answers are compared, the first one. An answer that could
// not be judged has none, nor has one that is only a bound ("at least 9.0"). Kept answers, those
// of every release, hold their figures as text.
func (e entry) figure() (f report.Figure, x float64, ok bool) {
	if !e.Readable() || len(e.Shown.Page.Figures) == 0 || e.Shown.Page.Finding != nil && e.Shown.Page.Finding.Unjudged {
		return f, 0, false
	}
	f = e.Shown.Page.Figures[0]
	x, err := strconv.ParseFloat(strings.ReplaceAll(f.Value, "\u202f", ""), 64)
	return f, x, err == nil
}

// change says how the first number of after moved, and how much time both windows have in common.
// Answers from different numbers of patients are about different hearts. moved is false if the
// number is the same, or cannot be compared.
func change(before, after entry) (text string, moved bool) {
	is, y, ok := after.figure()
	was, x, both := before.figure()
	switch {
	case !ok || !both || is.Name != was.Name:
		return "", false
	case before.Shown.Page.Whom != after.Shown.Page.Whom:
		return "other patients: not comparable", false
	case x == y:
		text = "as before"
	case y > x:
		text = "up from " + strings.TrimSpace(was.Value+" "+was.Unit)
	default:
		text = "down from " + strings.TrimSpace(was.Value+" "+was.Unit)
	}
	switch shared := before.Shown.To.Sub(after.Shown.From); {
	case shared >= after.Length:
		text += "; the same hours"
	case shared >= record.WindowGrain*time.Second:
		text += "; " + report.ShortLength(shared) + " in common"
	}
	return text, x != y
}

// news is a question whose latest window has another answer than the one before.
type news struct {
	Title, Value, Unit, Text string
	Look                     bool
	Trend                    template.HTML
}

// newsOf lists at most three, those to look at first.
func newsOf(entries []entry) (out []news) {
	seen := map[string]bool{}
	ordered := byWindow(entries)
	for i, e := range ordered {
		f, _, _ := e.figure()
		if seen[e.key] || e.Shown.Page.Stopped() {
			continue
		}
		seen[e.key] = true
		if !e.moved {
			continue
		}
		var values []float64
		for _, old := range slices.Backward(ordered[i:]) {
			if was, x, ok := old.figure(); ok && was.Name == f.Name && old.key == e.key && old.Shown.Page.Whom == e.Shown.Page.Whom {
				values = append(values, x)
			}
		}
		out = append(out, news{Title: e.Whom + ": " + strings.ToLower(f.Name[:1]) + f.Name[1:] + ", " + e.Window(), Value: f.Value, Unit: f.Unit, Text: strings.TrimSuffix(e.Change+"; "+f.Note, "; "), Look: e.Look(),
			Trend: chart.Trend(values[max(0, len(values)-12):])})
	}
	slices.SortStableFunc(out, func(a, b news) int { return trueFirst(a.Look, b.Look) })
	return out[:min(3, len(out))]
}

// trueFirst compares as cmp.Compare does.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
