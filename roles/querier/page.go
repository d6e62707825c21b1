package querier

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	"statnet/internal/cli"
	"statnet/internal/page"
	"statnet/internal/report/chart"
	"statnet/stat"
)

// The pages below are an answer in the order in which it is read: what was asked, whether
// it was checked, the finding, the figures, what is missing, where it all comes from.

// titleOf says whose hearts an answer is about, and for how long.
func titleOf(ask Ask, cohort string, window time.Duration) string {
	title := "Heart rhythm"
	switch {
	case len(ask.Patients) > 0:
	case cohort == "all":
		title += " of all patients"
	default:
		title += " of " + cohort
	}
	return title + ", " + length(window)
}

func length(window time.Duration) string { return Count(whole(window)) }

// whole is a length in hours, or in minutes where hours would be off by much.
func whole(window time.Duration) (n int, unit string) {
	if window%time.Hour != 0 && window < 3*time.Hour || window == 0 {
		return int(window.Minutes()), "minute"
	}
	return int(window.Round(time.Hour).Hours()), "hour"
}

// ShortLength is a window's length for a place with little room.
func ShortLength(window time.Duration) string {
	n, unit := whole(window)
	return fmt.Sprintf("%d %s", n, map[string]string{"minute": "min", "hour": "h"}[unit])
}

// Count is a number of things: "1 pause", "2 pauses".
func Count(n int, thing string) string { return cli.Count(n, thing) }

func plural(n int, word string) string {
	if n == 1 {
		return word
	}
	return word + "s"
}

func whom(ask Ask, o Output, asked int) string {
	if len(ask.Patients) == 1 {
		return "Patient " + ask.Patients[0]
	}
	return fmt.Sprintf("%s of %d patients", o.Patients, asked)
}

// span writes a window in the reader's own time.
func span(from, to time.Time) string {
	const day, clock = "Mon 2 Jan", "15:04"
	from, to = from.Local(), to.Local()
	until := to.Format(day + ", " + clock + " MST")
	if from.YearDay() == to.YearDay() && from.Year() == to.Year() {
		until = to.Format(clock + " MST")
	}
	return from.Format(day+" 2006, "+clock) + " to " + until
}

// page is an answer as a page.
func (q *Querier) page(o Output, a *Answer) page.Report {
	fields := fieldsOf(o)
	r := page.Report{
		Title: titleOf(a.Ask, a.Query.Record.Cohort, o.Window.length()), Whom: whom(a.Ask, o, len(a.Query.Patients)),
		When: span(o.Window.From, o.Window.To), Handling: o.Handling, Badge: badge(o), Finding: (*page.Finding)(o.Finding), Warnings: missingFrom(o),
		Profile: profileOf(hoursOf(o)), Table: tableOf(o, fields), Charts: chartsOf(o),
		Origin: q.origin(o, a), Foot: "statnet, " + time.Now().Format("2 Jan 2006"),
	}
	r.Figures = figures(o, fields, r.Profile)
	if s := o.Partial; s != nil {
		r.Partial = &page.Message{Title: s.Title, Text: s.Text}
	}
	if a.Query.Minimum > 1 && (o.Beats.Below > 0 || len(a.Ask.Patients) == 0 && len(r.Charts) > 0) {
		r.Note = fmt.Sprintf("What describes fewer than %d patients is hidden.", a.Query.Minimum)
	}
	for _, s := range o.Sums {
		if s.Bins == nil {
			r.Exact = append(r.Exact, page.Line{Name: strings.ReplaceAll(s.Name, "_", " "), Text: strings.TrimSuffix(fmt.Sprintf("%d %s", s.Sum, s.Unit), " 1")})
		}
	}
	return r
}

func badge(o Output) page.Badge {
	v := o.Verification
	b := page.Badge{Icon: page.OK, Title: fmt.Sprintf("Checked by %d of %d verifiers", v.Quorum, v.Verifiers),
		Text: fmt.Sprintf("%d of %d %s answered.", o.Providers.Included, o.Providers.Asked, plural(o.Providers.Asked, "gateway"))}
	switch {
	case v.Keys != "":
		b.Icon, b.Title = page.Look, "Proofs rest on test keys"
	case v.Proofs == "none":
		b.Icon, b.Title = page.Look, "Checked, without proofs"
	}
	return b
}

// missingFrom says whose hearts are in no number here, and whose are made up.
func missingFrom(o Output) (out []page.Message) {
	for _, e := range o.Providers.Excluded {
		out = append(out, page.Message{Title: "Gateway " + e.ID + " is missing", Text: "(" + strings.ReplaceAll(e.Reason, "_", " ") + "). Its patients are in no number here."})
	}
	if o.Providers.Synthetic > 0 {
		out = append(out, page.Message{Title: madeUp(o), Text: "Their heartbeats are simulated."})
	}
	if l := o.LeftOut; l != nil {
		out = append(out, page.Message{Title: l.Title(), Text: strings.TrimSpace(l.Text + " " + l.Lift)})
	}
	for _, w := range o.Verification.Warnings {
		out = append(out, page.Message{Title: "Note:", Text: w})
	}
	return out
}

func madeUp(o Output) string {
	return fmt.Sprintf("Synthetic patients: %d of %s.", o.Providers.Synthetic, o.Patients)
}

// share is how much of the window was recorded, in percent; absent if hidden.
func share(c Coverage) string {
	if c.ExpectedSeconds == 0 || c.ObservedSeconds.Hidden() {
		return ""
	}
	return chart.Grouped(100*float64(c.ObservedSeconds.Count)/float64(c.ExpectedSeconds), 0)
}

// first lists what belongs into the first line of figures, most important first. A
// summary has a mean interval, too, which is its heart rate in other words.
var first = []string{"irregular_burden", "heart_rate", "pauses_over_3s", "sdnn", "rmssd", "pnn50", "variance", "mean", "stddev", "median", "cv", "min", "max", "quantile", "count", "sum"}

func figures(o Output, fields []field, p *page.Profile) (out []page.Figure) {
	for _, label := range first {
		for _, f := range fields {
			if figure := f.figure(); f.label == label && f.hour == nil && figure.Value != absent && len(out) < 5 {
				out = append(out, figure)
			}
		}
	}
	if p != nil {
		for _, f := range extremes(p.Hours) {
			if o.Statistic == stat.Profile { // whose cells know accepted beats only
				f.Note = withoutBeats(o)
			}
			out = append(out, f)
		}
	}
	if s := share(o.Coverage); s != "" {
		out = append(out, page.Figure{Name: "Recorded", Value: s, Unit: "% of time"})
	}
	return out
}

func (f field) figure() page.Figure {
	out := page.Figure{Name: f.name, Note: f.note}
	out.Value, out.Unit = f.text()
	if f.label == "irregular_burden" {
		out.Unit = "% of time"
	} else if f.over != "" && out.Unit == "" {
		out.Unit = "in " + f.over
	} else if f.over != "" {
		out.Unit += ", " + f.over
	}
	x, _ := f.exact.Float()
	out.Look = x > 0 && (f.label == "irregular_burden" || f.label == "pauses_over_3s")
	return out
}

func tableOf(o Output, fields []field) page.Table {
	window, over := o.Window.length(), recorded(o)
	t := page.Table{Head: []string{patients(o.Patients), length(over)}}
	if over < window {
		t.Head[1] += " recorded"
	}
	add := func(name, value, unit, class string) {
		if unit != "" {
			name += ", " + unit
		}
		t.Rows = append(t.Rows, page.Row{Name: name, Cells: []string{value}, Class: class})
	}
	for _, f := range fields {
		text, unit := f.text()
		switch {
		case f.bin || f.hour != nil || text == absent: // in a chart, or nowhere
		case f.of != "":
			add(f.name, text, "", "sub")
		case f.note != "":
			add(f.name+" ("+f.note+")", text, unit, "")
		default:
			add(f.name, text, unit, "")
		}
	}
	if s := share(o.Coverage); s != "" {
		add("Recorded time", s, "%", "sec")
	}
	add("Beats accepted", cell(o.Beats), "", "")
	add("Beats rejected", cell(o.Coverage.RejectedBeats), "", "")
	return t
}

func patients(c stat.Cell) string { return c.String() + " " + plural(int(c.Count), "patient") }

func cell(c stat.Cell) string {
	if c.Hidden() {
		return c.String()
	}
	return chart.Grouped(float64(c.Count), 0)
}

// chartsOf draws the histogram, if it was opened, and where the variance comes from.
func chartsOf(o Output) (out []template.HTML) {
	var bins []chart.Bin
	for _, s := range o.Sums {
		for k, c := range s.Bins {
			bins = append(bins, chart.Bin{From: float64(stat.BinEdge(k)), To: float64(stat.BinEdge(k + 1)), Count: float64(c.Count)})
		}
	}
	if bins != nil {
		median := 0.0
		if m, ok := o.Value.Object.(stat.Members); ok && o.Signal == stat.RR {
			v, _ := m.Get("median")
			median, _ = v.Value.Float()
		}
		out = append(out, chart.Histogram(bins, median))
	}
	if o.Parts != nil {
		within, ok1 := o.Parts.Within.Float()
		between, ok2 := o.Parts.Between.Float()
		if ok1 && ok2 && within+between > 0 && o.Patients.Count > 1 {
			out = append(out, chart.Parts(within/(within+between)))
		}
	}
	return out
}

// origin says who asked, what was checked, and how to check it again.
func (q *Querier) origin(o Output, a *Answer) []page.Line {
	purpose := map[string]string{"clinical": "for treatment", "research": "for research"}[a.Query.Record.Purpose]
	lines := []page.Line{{Name: "Asked", Text: fmt.Sprintf("by %s, %s", q.ID, purpose)}}
	for _, l := range proofLines(o) {
		lines = append(lines, page.Line{Name: Capital(l[0]), Text: l[1]})
	}
	lines = append(lines, page.Line{Name: "Question", Text: o.QueryID, Code: true})
	if o.Verification.Receipt != "" {
		return append(lines, page.Line{Name: "Check again", Text: "statnet ledger verify " + o.Verification.Receipt, Code: true},
			page.Line{Name: "Receipt", Text: "Keep this file with the page: the check needs no network, also years from now."})
	}
	return append(lines, page.Line{Name: "Receipt", Text: "none was written: ask with --receipt FILE"})
}

// refusedPage says that a check failed. It has no number that could be taken for a result.
func (q *Querier) refusedPage(ask Ask, cause *cli.Error) page.Report {
	title := "Heart rhythm"
	if ask.Cohort != "" {
		title += " of " + ask.Cohort
	}
	return page.Report{
		Title: "No result: a check failed", When: title,
		Badge: page.Badge{Icon: page.Stop, Title: "Not verified", Text: "No value was shown to anybody."},
		Finding: &page.Finding{Stop: true, Title: "A part of the answer did not pass its check. This page therefore shows no number.",
			Text: "It says nothing about any patient’s heart: neither that all is well nor that something is wrong."},
		Next: []page.Message{
			{Title: "Treat as if you had not asked.", Text: "If you are worried about somebody, take a pulse or an ECG."},
			{Title: "Give this page to the operator.", Text: "The lines below say which machine to look at. It may be a fault or an attempt to deceive; the ledger keeps the evidence either way."},
			{Title: "Ask again once the operator says so.", Text: "Patients and patches need nothing. An earlier report that was checked stays valid."},
		},
		Origin: []page.Line{
			{Name: "Asked", Text: "by " + q.ID + ", " + time.Now().Format("Mon 2 Jan 2006, 15:04 MST")},
			{Name: "Window", Text: span(ask.From, ask.To)},
			{Name: "Message", Text: cause.What, Code: true}, {Name: "Cause", Text: cause.Cause, Code: true},
			{Name: "Then", Text: cause.Next, Code: true},
		},
		Foot: "statnet",
	}
}
