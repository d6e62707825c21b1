package report

import (
	"fmt"
	"slices"
	"strings"

	"statnet/stat"
)

// A variance or standard deviation of RR intervals may come with the figures of all intervals. Those
// include irregular beats, so none is named or coded as SDNN. They are not among [fieldsOf]: FHIR and
// --output csv add them after the released rows, and no note about rejected beats applies to them.

// Labels of the figures of all intervals, which are also their names in CSV and their codes in FHIR.
const (
	allVarianceLabel = "all_intervals_variance"
	allStdDevLabel   = "all_intervals_stddev"
	allRMSSDLabel    = "all_intervals_rmssd"
)

// Names by which [Page.WithAllIntervalsFirst] finds the figure in stored pages.
const allVarianceName, allStdDevName = "Variance of all intervals", "SD of all intervals"

// acceptedOnly says what a variance or standard deviation leaves out, beside that of all intervals.
const acceptedOnly = "without irregular beats"

// acceptedNames adds [acceptedOnly] to the names of a stored page's figures and rows.
var acceptedNames = strings.NewReplacer(
	"RR variance", "Variance "+acceptedOnly,
	"SDNN (root of RR variance)", "SDNN "+acceptedOnly,
	"SDNN", "SDNN "+acceptedOnly,
	"Pooled SD (root of RR variance)", "Pooled SD "+acceptedOnly,
	"Pooled SD of RR intervals", "Pooled SD "+acceptedOnly,
	"Pooled SD", "Pooled SD "+acceptedOnly,
	" patients", " patients, "+acceptedOnly,
)

// declaredSums says what the proofs show of the sums of all intervals.
const declaredSums = "proofs limit the sums of irregular beats, but do not show that they are exact"

// allFields returns the variance or standard deviation of all intervals and their RMSSD, or nil if
// the result has no such figures.
func allFields(o Output) []field {
	all := o.AllIntervals
	if all == nil {
		return nil
	}
	const note = "with irregular beats"
	spread := field{label: allVarianceLabel, name: allVarianceName, exact: all.Variance, unit: "ms2", note: note}
	if o.Statistic == stat.StdDev {
		spread = field{label: allStdDevLabel, name: allStdDevName, exact: all.StdDev, unit: "ms", note: note}
	}
	return []field{spread, {label: allRMSSDLabel, name: "RMSSD of all intervals", exact: all.RMSSD, unit: "ms", note: note}}
}

// allRows returns the terminal's row of all intervals, if the result has them.
func allRows(o Output) [][]string {
	fields := allFields(o)
	if fields == nil {
		return nil
	}
	spread := "variance"
	if o.Statistic == stat.StdDev {
		spread = "SD"
	}
	return [][]string{{"All intervals", fmt.Sprintf("%s %s, RMSSD %s", spread, fields[0].textWithUnit(), fields[1].textWithUnit())}}
}

// shortSpreadNames shortens the name of a value in the terminal's row of [acceptedOnly].
var shortSpreadNames = strings.NewReplacer(displayNames["variance"], "variance", displayNames["pooled_stddev"], "pooled SD")

// WithAllIntervalsFirst returns a copy of a page that leads with the variance or standard deviation of
// all intervals, and names what the others leave out. Pages are stored in the order of statnet 0.11,
// so that its results are shown and compared alike.
func (r Page) WithAllIntervalsFirst() Page {
	at := slices.IndexFunc(r.Figures, isOfAllIntervals)
	if at < 1 {
		return r
	}
	r.Figures, r.Table.Rows = slices.Concat(r.Figures[at:at+1], r.Figures[:at], r.Figures[at+1:]), slices.Clone(r.Table.Rows)
	r.Figures[0].Unit, r.Figures[1].Unit = r.Figures[1].Unit, r.Figures[0].Unit // the first states the recorded time
	for i, f := range r.Figures {
		r.Figures[i].Name = acceptedNames.Replace(f.Name)
	}
	for i, row := range r.Table.Rows {
		r.Table.Rows[i].Name = acceptedNames.Replace(row.Name)
	}
	return r
}

func isOfAllIntervals(f Figure) bool { return f.Name == allVarianceName || f.Name == allStdDevName }

// allFigures returns the page's figures of all intervals, without those that have no value.
func allFigures(o Output) (out []Figure) {
	for _, f := range allFields(o) {
		f.note = ""
		if f.label != allRMSSDLabel && o.Value.Absent() { // the first figure states the recorded time
			f.recordedTime = ShortLength(meanRecorded(o))
		}
		if !f.exact.Absent() {
			out = append(out, f.figure())
		}
	}
	return out
}

// allSums returns the decrypted sums of all intervals for the page.
func allSums(o Output) []Line {
	all := o.AllIntervals
	if all == nil {
		return nil
	}
	return []Line{
		{Name: "all intervals: count", Text: fmt.Sprint(all.Count)},
		{Name: "all intervals: sum", Text: fmt.Sprintf("%d ms", all.Sum)},
		{Name: "all intervals: sum squares", Text: fmt.Sprintf("%d ms2", all.SumOfSquares)},
		{Name: "all intervals: pairs", Text: fmt.Sprint(all.Pairs)},
		{Name: "all intervals: sum squared differences", Text: fmt.Sprintf("%d ms2", all.SquaredDifferences)},
	}
}

// DescribeWithoutAll returns the line that says why a result lacks the figures of all intervals, or ""
// if why is empty.
func DescribeWithoutAll(why string) string {
	if why == "" {
		return ""
	}
	return "no figures of all intervals: " + why
}

// NoteWithoutAll adds the note of [DescribeWithoutAll], unless why is empty.
func (o *Output) NoteWithoutAll(why string) {
	if o.WithoutAll = DescribeWithoutAll(why); o.WithoutAll != "" {
		o.Notes = append(slices.Clip(o.Notes), o.WithoutAll)
	}
}

// NotePatientsOfAll adds a note on the patients without accepted intervals: how many the result has, and
// that it may omit such patients.
func (o *Output) NotePatientsOfAll() {
	var clauses []string
	if o.OnlyInAll.Most > 0 {
		clauses = append(clauses, describeOnlyInAll(o.OnlyInAll))
	}
	if o.MayOmitBigeminy {
		clauses = append(clauses, "a patient or a stay without any accepted interval or pause, as in pure bigeminy, would not be in this result, nor in its figures of all intervals")
	}
	if o.PatientsOfAll = strings.Join(clauses, "; "); o.PatientsOfAll != "" {
		o.Notes = append(slices.Clip(o.Notes), o.PatientsOfAll)
	}
}

func describeOnlyInAll(n stat.Bounds) string {
	subject, has, is := CountPatients(int(n.Most)), "have", "are"
	if n.Most == 1 {
		has, is = "has", "is"
	}
	if n.Least < n.Most {
		subject = "up to " + subject
	}
	return fmt.Sprintf("%s %s no accepted interval, and %s only in the figures of all intervals", subject, has, is)
}
