package report

import (
	"fmt"
	"slices"
	"unicode/utf8"

	"statnet/internal/cli"
	"statnet/stat"
)

// notCounted stands in place of the variance of a patient with [stat.Overall.Uncounted].
const notCounted = "not counted"

// OverallTable lists each patient's mean heart rate and variance of all intervals. It follows the
// findings of a trend of several patients.
type OverallTable struct {
	Table
	Notes []string
}

// overallTable returns nil for a single patient, and if no patient has [stat.PatientTrend.Overall].
func (all Trends) overallTable() *OverallTable {
	if len(all) < 2 || !all.hasOverall() {
		return nil
	}
	t := &OverallTable{Head: []string{"Patient", displayNames["heart_rate"], allVarianceName}}
	var corrected []string
	lacksSums, isDisturbed := false, false
	for _, c := range all {
		cells := []string{absent, absent}
		if o := c.Summary.Overall; o != nil {
			cells = []string{rateWithUnit(o.HeartRate), field{exact: o.AllVariance, unit: "ms2"}.textWithUnit()}
			if o.Uncounted {
				cells[1], lacksSums = notCounted, true
			} else if c.isDisturbed && !o.AllVariance.Absent() {
				cells[1], isDisturbed = cells[1]+", unreliable", true
			}
			switch rate := rateWithUnit(c.meanRate); rate {
			case cells[0]:
			case absent:
				cells[0] += ", unreliable"
			default:
				corrected = append(corrected, rate+" for "+c.Summary.Patient)
			}
		}
		t.Rows = append(t.Rows, Row{Name: c.Summary.Patient, Cells: cells})
	}
	if corrected != nil {
		t.Notes = append(t.Notes, "Without unreliable time and gaps in the signal, the mean rate is "+ListNames(corrected)+".")
	}
	if isDisturbed {
		t.Notes = append(t.Notes, "An unreliable variance includes artefact, a flat signal, asystole or a ventricular rhythm.")
	}
	if lacksSums {
		t.Notes = append(t.Notes, "Not counted: the sums of all intervals are missing for some of this time.")
	}
	return t
}

func (all Trends) hasOverall() bool {
	return slices.ContainsFunc(all, func(c Trend) bool { return c.Summary.Overall != nil })
}

func rateWithUnit(rate stat.Decimal) string { return field{exact: rate, unit: "1/min"}.textWithUnit() }

// lines returns the table for the terminal. A nil table has no lines.
func (t *OverallTable) lines() []string {
	if t == nil {
		return nil
	}
	rows := slices.Concat([]Row{{Name: t.Head[0], Cells: t.Head[1:]}}, t.Rows)
	nameWidth, rateWidth := 0, 0
	for _, r := range rows {
		nameWidth, rateWidth = max(nameWidth, len(r.Name)), max(rateWidth, utf8.RuneCountInString(r.Cells[0]))
	}
	var lines []string
	for _, r := range rows {
		lines = append(lines, fmt.Sprintf("%-*s  %*s  %*s", nameWidth, cli.Printable(r.Name), rateWidth, r.Cells[0], len(allVarianceName), r.Cells[1]))
	}
	for _, note := range t.Notes {
		lines = append(lines, wrap(note, terminalWidth)...)
	}
	return lines
}
