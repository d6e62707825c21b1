package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// Rows is the answer for people, rounded, or exactly for spreadsheets: one name and value
// a line.
func Rows(o Output, format cli.Format) cli.Rows {
	if all := CoursesOf(o.Result); all != nil && format != cli.Table {
		return courseLines(all, o.Window.Length())
	}
	r := cli.Rows{Head: []string{"what", "value"}}
	r.Add("question", fmt.Sprintf("%s of %s", o.Statistic, o.Signal))
	if f := o.Finding; f != nil {
		r.Add("finding", f.Title+" "+f.Text)
	}
	if format == cli.Table {
		r.Add("window", FormatWindow(o.Window.From, o.Window.To))
		r.Cells = slices.Concat(r.Cells, patientTable(o), eventRows(o), valueRows(o))
	} else {
		addExactRows(o, &r)
	}
	r.Add("beats", o.Beats.String())
	r.Add("patients", o.Patients.String())
	if format != cli.Table {
		r.Add("observed", fmt.Sprintf("%s of %d s", o.Coverage.ObservedSeconds, o.Coverage.ExpectedSeconds))
	}
	r.Add("rejected beats", o.Coverage.RejectedBeats.String())
	r.Add("providers", fmt.Sprintf("%d of %d", o.Providers.Included, o.Providers.Asked))
	for _, e := range o.Providers.Excluded {
		r.Add("  excluded", e.ID+": "+e.Reason)
	}
	if n := o.Providers.Synthetic; n > 0 {
		r.Add("SYNTHETIC", cli.Count(int(n), "patient")+" with a synthetic heart")
	}
	if l := o.LeftOut; l != nil {
		l.AddRows(&r, format)
	}
	for _, n := range o.Notes {
		r.Add("note", n)
	}
	v := o.Verification
	r.Add(v.Status, fmt.Sprintf("%d %s, %d of %d verifiers must agree (%s), ledger of %d records",
		v.Answers, plural(v.Answers, "answer"), v.Quorum, v.Verifiers, v.FaultModel, v.Checkpoint.Size))
	r.Cells = append(r.Cells, proofLines(o)...)
	for _, w := range o.Verification.Warnings {
		r.Add("warning", w)
	}
	r.Add("query", o.QueryID)
	r.Add("time", fmt.Sprintf("%d ms", o.Timing["total"]))
	if format == cli.Table {
		r.Cells = wrapRows(r.Cells)
	}
	AddNotice(&r, format, "partial", o.Partial.String())
	AddNotice(&r, format, "handling", o.Handling)
	return r
}

// AddRows says what disclosure control suppressed.
func (l *LeftOut) AddRows(r *cli.Rows, format cli.Format) {
	r.Add("left out", l.Title()+" "+l.Text)
	if l.Open() != "" {
		r.Add("that answer", "statnet report "+l.Nearest[:16])
	}
	switch {
	case l.Lift == "":
	case format == cli.Table: // unwrapped, so that it can be copied
		r.Notes = append(r.Notes, "", "To lift the restriction:", l.Lift)
	default:
		r.Add("to lift it", l.Lift)
	}
}

// AddNotice adds a text, if there is one, that must not be overlooked. It stands above a table. In
// CSV it is the last row, so that the other rows keep their places.
func AddNotice(r *cli.Rows, format cli.Format, name, text string) {
	switch {
	case text == "":
	case format == cli.Table:
		r.Lead = append(r.Lead, wrapWords(text, terminalWidth)...)
	default:
		r.Add(name, text)
	}
}

// addExactRows lists the numbers of an answer with every digit that is known, by their labels.
func addExactRows(o Output, r *cli.Rows) {
	r.Add("window", o.Window.From.Format(time.RFC3339)+" to "+o.Window.To.Format(time.RFC3339))
	for _, f := range fieldsOf(o) {
		name := f.label
		if f.bin || f.hour != nil {
			name = f.title()
		}
		value := formatQuantity(f.exact, f.unit)
		if f.hiddenBelow > 0 {
			value, _ = f.text()
		}
		r.Add(name, strings.TrimSpace(f.bound+" "+value))
	}
	if m, ok := o.Value.Object.(stat.Members); ok {
		for _, f := range m.Flags {
			r.Add(f.Rule, flagText(f))
		}
	}
	if b := o.Resolved; b != nil {
		r.Add("read from", fmt.Sprintf("bin %s to %s %s of the histogram, %s wide", formatDecimal(b.From), formatDecimal(b.To), b.Unit, formatDecimal(b.Width)))
	}
}

// proofLines says what proofs the answer rests on, and what they do not show.
func proofLines(o Output) [][]string {
	v := o.Verification
	switch {
	case v.Proofs == "none" && o.Statistic == stat.Course:
		return [][]string{{"not checked", "proofs: none. A gateway could lie about its own values, and nobody would see it"}}
	case v.Proofs == "none":
		return [][]string{{"not checked", "proofs: none. A gateway could lie about its own values, a server could shift what it opens, and nobody would see it"}}
	}
	by := "by the verifiers"
	if v.Reverified {
		by = "by the verifiers and here"
	}
	out := [][]string{{"proofs", "full: every epoch, answer, sub-key and share, checked " + by}}
	if o.Statistic == stat.Course {
		out[0][1] = "full: every epoch, checked by the verifiers; all five minutes were compared with them here"
	}
	if v.Keys != "" {
		out = append(out, []string{"PROOFS", v.Keys + ": whoever made them can forge every proof"})
	}
	return append(out, []string{"not proven", "that the beats come from a heart, and that none was left out"})
}

func flagText(f stat.Flag) string {
	state := "not enough beats to say"
	if f.Raised != nil {
		state = map[bool]string{true: "raised", false: "not raised"}[*f.Raised]
	}
	return fmt.Sprintf("%s (%s, threshold %s); %s", state, formatQuantity(f.Value, f.Unit), formatQuantity(f.Threshold, f.Unit), f.Hint)
}

func formatDecimal(d stat.Decimal) string {
	if d.Absent() {
		return "absent"
	}
	return string(d)
}

// formatQuantity is a number with its unit; what is absent and what is plain has none.
func formatQuantity(d stat.Decimal, unit string) string {
	if d.Absent() || unit == "1" {
		return formatDecimal(d)
	}
	return formatDecimal(d) + " " + unit
}
