package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"statnet/internal/cli"
	"statnet/stat"
)

// Subject says whom a query is about. It never lists the members of a cohort.
type Subject struct {
	Cohort   string   `json:"cohort,omitempty"`         // empty if the query names patients
	Named    []string `json:"named_patients,omitempty"` // sorted; empty for a cohort
	Eligible int      `json:"eligible_patients"`        // the number of its patients, with or without data

	LaterMembers   string `json:"-"` // see [Output.NoteLaterMembers]
	MayQueryTrends bool   `json:"-"` // the result has sums, and the policy grants the trend of one of its patients

	TrendCommands []string `json:"-"` // that query those trends
}

// isOnePatient reports whether the query is about one patient, or the result holds one of those whom it names.
// The result's count omits a patient all of whose beats were rejected, but its observed time does not.
func (o Output) isOnePatient() bool {
	switch len(o.Named) {
	case 0:
		return o.Eligible == 1
	case 1:
		return true
	}
	return o.Patients.Count == 1 && seconds(o.Coverage.ObservedSeconds.Count) <= o.Window.Length()
}

// hasUnrecorded reports whether the result shows that some of its patients were not recorded. A partial
// result does not, because they may have been recorded in the time that it lacks.
func (o Output) hasUnrecorded() bool {
	switch {
	case o.Partial != nil, o.LeftOut != nil, o.Patients.Hidden():
		return false
	case slices.ContainsFunc(o.Gateways.Excluded, func(e Excluded) bool { return !e.hadNoData() }):
		return false
	case o.Statistic == stat.Series && o.Patients.Count == 0: // its hours are hidden
		return false
	}
	return o.Patients.Count < uint64(o.Eligible)
}

// countedIn qualifies the number of patients of a joined result, which is the largest of any part.
func (o Output) countedIn() string {
	if o.Statistic == stat.Series {
		return " in the fullest hour"
	}
	if o.JoinedFrom != "" {
		return " on the fullest day"
	}
	return ""
}

func (o Output) recordedNote() string {
	one, several := "was recorded", "were recorded"
	if o.MayOmitBigeminy {
		one, several = "is included", "are included"
	}
	verb := several
	if o.Patients.Count == 1 {
		verb = one
	}
	return fmt.Sprintf("%s of %s %s%s", o.Patients, CountPatients(o.Eligible), verb, o.countedIn())
}

// NoteUnrecorded adds a note if fewer patients were recorded than the query is about.
func (o *Output) NoteUnrecorded() {
	if o.hasUnrecorded() {
		o.Notes = append(slices.Clip(o.Notes), o.recordedNote())
	}
}

// NoteLaterMembers adds a note if n present members of the cohort joined it after the window.
func (o *Output) NoteLaterMembers(n int) {
	if n == 0 {
		return
	}
	verb := "are"
	if n == 1 {
		verb = "is"
	}
	o.LaterMembers = fmt.Sprintf("%s of the cohort joined it after this window, and %s not in the result", cli.Count(n, "present member"), verb)
	o.Notes = append(slices.Clip(o.Notes), o.LaterMembers)
}

// describePatients says for the terminal how many patients a result has, and whom its query named.
func describePatients(o Output) string {
	count := o.Patients.String()
	if o.hasUnrecorded() {
		count += " of " + CountPatients(o.Eligible) + o.countedIn()
	}
	switch {
	case o.Statistic == stat.Trend: // it has a row for each of them
		return count
	case o.Cohort != "":
		return count + " (cohort " + o.Cohort + ")"
	}
	return count + " (named: " + strings.Join(o.Named, ", ") + ")"
}

// subjectRows returns the rows of CSV that say whom a query is about.
func subjectRows(o Output) [][]string {
	whom := []string{"cohort", o.Cohort}
	if o.Cohort == "" {
		whom = []string{"named patients", strings.Join(o.Named, " ")}
	}
	rows := [][]string{whom, {"eligible patients", strconv.Itoa(o.Eligible)}}
	if note := o.recordedNote(); slices.Contains(o.Notes, note) {
		rows = append(rows, []string{"note", note})
	}
	return rows
}
