package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// exactRows returns the rows of --output csv. Scripts rely on their names and order.
func exactRows(o Output) cli.Rows {
	r := cli.Rows{Head: []string{"what", "value"}}
	r.Add("question", fmt.Sprintf("%s of %s", o.Statistic, o.Signal))
	if f := o.Finding; f != nil {
		r.Add("finding", f.Title+" "+f.Text)
	}
	addExactRows(o, &r)
	r.Add("beats", o.Beats.String())
	r.Add("patients", o.Patients.String())
	r.Add("observed", fmt.Sprintf("%s of %d s", o.Coverage.ObservedSeconds, o.Coverage.ExpectedSeconds))
	r.Add("rejected beats", o.Coverage.RejectedBeats.String())
	r.Add("providers", fmt.Sprintf("%d of %d", o.Gateways.Included, o.Gateways.Asked))
	addCaveats(o, &r, cli.CSV)
	v := o.Verification
	r.Add(v.Status, fmt.Sprintf("%s, %d of %d verifiers must agree (%s), ledger of %d records",
		cli.Count(v.Answers, "answer"), v.Quorum, v.Verifiers, v.FaultModel, v.Checkpoint.Size))
	r.Cells = append(r.Cells, proofLines(o)...)
	for _, w := range v.Warnings {
		r.Add("warning", w)
	}
	r.Add("query", o.QueryID)
	r.Add("time", fmt.Sprintf("%d ms", o.Timing["total"]))
	r.Cells = append(r.Cells, subjectRows(o)...)
	for _, f := range momentFields(o) {
		r.Add(f.title(), formatQuantity(f.exact, f.unit))
	}
	for _, f := range addedFields(o) {
		r.Add(f.label, formatQuantity(f.exact, f.unit))
	}
	AddNotice(&r, cli.CSV, "partial", o.Partial.String())
	AddNotice(&r, cli.CSV, "handling", o.Handling)
	return r
}

// addCaveats adds the excluded gateways, synthetic patients, suppressed data and notes.
func addCaveats(o Output, r *cli.Rows, format cli.Format) {
	for _, e := range o.Gateways.Excluded {
		if format == cli.Table {
			r.Add("excluded", e.describe())
		} else {
			r.Add("  excluded", e.ID+": "+e.Reason)
		}
	}
	if n := o.Gateways.Synthetic; n > 0 {
		r.Add("SYNTHETIC", cli.Count(int(n), "patient")+" with synthetic data")
	}
	if l := o.LeftOut; l != nil {
		l.AddRows(r, format)
	}
	for _, n := range o.Notes {
		switch {
		case o.Omitted != nil && strings.HasPrefix(n, omittedNote): // see Omitted.lines
		case n == o.recordedNote(): // see describePatients and subjectRows
		case format == cli.Table && isSaidInTable(o, n):
		default:
			r.Add("note", n)
		}
	}
}

// isSaidInTable reports whether the terminal's finding or figures already say what a note says.
func isSaidInTable(o Output, note string) bool {
	if o.PerPatient != nil {
		return slices.Contains(perPatientLimits, note) || note == o.usedUpNote()
	}
	switch note {
	case stat.Hint:
		return o.Finding != nil
	case stat.PartsOfVariance:
		return true
	}
	return strings.Contains(note, stat.Understated) && cautionOf(fieldsOf(o)) != ""
}

// AddRows adds the rows that say what disclosure control suppressed.
func (l *LeftOut) AddRows(r *cli.Rows, format cli.Format) {
	name, earlier := "left out", "that answer" // scripts rely on these names in CSV
	if format == cli.Table {
		name, earlier = "suppressed", "earlier result"
	}
	r.Add(name, l.Title()+" "+l.Text)
	if l.Open() != "" {
		r.Add(earlier, "statnet report "+l.Nearest[:16])
	}
	switch {
	case l.Lift == "":
	case format == cli.Table: // unwrapped, so that it can be copied
		r.Notes = append(r.Notes, "", "To lift the restriction:", l.Lift)
	default:
		r.Add("to lift it", l.Lift)
	}
}

// AddNotice adds a text that must not be overlooked, unless it is empty. It stands above a table.
// In CSV it is the last row, so that the other rows keep their places.
func AddNotice(r *cli.Rows, format cli.Format, name, text string) {
	switch {
	case text == "":
	case format == cli.Table:
		r.Lead = append(r.Lead, cli.WrapWords(text, terminalWidth)...)
	default:
		r.Add(name, text)
	}
}

// addExactRows adds the window and the unrounded numbers, under their labels in the JSON.
func addExactRows(o Output, r *cli.Rows) {
	r.Add("window", o.Window.From.Format(time.RFC3339)+" to "+o.Window.To.Format(time.RFC3339))
	for _, f := range fieldsOf(o) {
		name := f.label
		switch {
		case f.bin || f.hour != nil:
			name = f.title()
		case name == acceptedRateLabel:
			name = "heart_rate"
		}
		value := formatQuantity(f.exact, f.unit)
		if f.hiddenBelow > 0 {
			value, _ = f.text()
		}
		if f.bound != "" && !f.exact.Absent() {
			value = f.bound + " " + value
		}
		r.Add(name, value)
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

// proofLines returns rows that say which proofs the result rests on, and what they do not show.
func proofLines(o Output) [][]string {
	v := o.Verification
	if v.Proofs == "none" {
		return proofLimits(o)
	}
	text := "full: every epoch, answer, sub-key and share, checked by the verifiers"
	switch {
	case o.Statistic == stat.Trend:
		text = "full: every epoch, checked by the verifiers; all five minutes were compared with them here"
	case v.Epochs.areAllVerified():
		text += " and here"
	case v.Reverified:
		text += "; answers, sub-keys and shares also here"
	}
	return slices.Concat([][]string{{"proofs", text}}, v.Epochs.rows(), proofLimits(o))
}

// proofLimits returns rows that say what verification has not shown.
func proofLimits(o Output) (rows [][]string) {
	v := o.Verification
	switch {
	case v.Proofs == "none" && o.Statistic == stat.Trend:
		return [][]string{{"not checked", "proofs: none. A gateway could falsify its own values undetected"}}
	case v.Proofs == "none":
		return [][]string{{"not checked", "proofs: none. A gateway could falsify its own values, or a server its key-switch share, undetected"}}
	case v.Keys != "":
		rows = [][]string{{"PROOFS", v.Keys + ": whoever made them can forge every proof"}}
	}
	unproven := "that the beats come from a heart, and that none was omitted"
	if o.AllIntervals != nil || TrendsOf(o.Result).hasOverall() {
		unproven += "; " + declaredSums
	}
	return append(rows, []string{"not proven", unproven})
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

// formatQuantity returns a number with its unit. An absent or dimensionless number has none.
func formatQuantity(d stat.Decimal, unit string) string {
	if d.Absent() || unit == "1" {
		return formatDecimal(d)
	}
	return formatDecimal(d) + " " + unit
}
