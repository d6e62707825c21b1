package dashboard

import (
	"maps"
	"slices"
	"time"

	"statnet/commands/dashboard/web"
	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// afByPatient holds the AF of those patients of a trend who have a recording. A value is nil if the
// recording was not searched for AF, as before a cluster's update.
type afByPatient map[string]*stat.AFSummary

func afOf(trends []stat.PatientTrend) afByPatient {
	out := afByPatient{}
	for _, c := range trends {
		if !report.IsMissing(c) && (c.AF == nil || c.AF.ReadableSeconds > 0) {
			out[c.Patient] = c.AF
		}
	}
	return out
}

func hasAF(af *stat.AFSummary) bool { return af != nil && af.Episodes > 0 }

// isSearched reports whether all of a recording was searched for AF, so that later AF may be called new.
func isSearched(af *stat.AFSummary) bool { return af != nil && af.UnsearchedSeconds == 0 }

// describeNewAF returns what the change of a trend adds to its count of findings: who has new AF, and
// that the earlier count rests on another analysis.
func describeNewAF(before, after afByPatient) (remarks []string, isNew bool) {
	var patients []string
	for _, id := range slices.SortedFunc(maps.Keys(after), web.CompareNatural) {
		switch was, recorded := before[id]; {
		case !recorded || after[id] == nil:
		case !isSearched(was):
			remarks = []string{"the earlier result was not fully searched for AF"}
		case !hasAF(was) && hasAF(after[id]):
			patients = append(patients, id)
		}
	}
	if patients == nil {
		return remarks, false
	}
	return slices.Insert(remarks, 0, "new suspected AF in "+describeSubject("", patients)), true
}

// previousDayAfter is how much earlier a result must end to count as the previous day's. A query that
// is repeated in the same shift then still shows AF as new.
const previousDayAfter = 12 * time.Hour

// findPreviousDay returns the latest result of an earlier day that has a recording of the patient, or nil.
func findPreviousDay(entries []entry, patient string, to time.Time) (latest *entry) {
	for i, e := range entries {
		if _, recorded := e.af[patient]; recorded && to.Sub(e.Shown.To) >= previousDayAfter && (latest == nil || e.Shown.To.After(latest.Shown.To)) {
			latest = &entries[i]
		}
	}
	return latest
}

// describeEarlierAF returns a sentence about the patient's AF on the previous day, or "" if neither day has any.
func (r row) describeEarlierAF(entries []entry, to time.Time) string {
	e := findPreviousDay(entries, r.Patient, to)
	if e == nil {
		return ""
	}
	was, label := e.af[r.Patient], "Before ("+e.Window()+"): "
	switch {
	case hasAF(was):
		return label + report.DescribeAF(stat.PatientTrend{AF: was}) + "."
	case !hasAF(r.Summary.AF):
		return ""
	case was == nil:
		return label + "not searched for AF."
	}
	text := label + "no AF in the " + event.FormatDuration(time.Duration(was.ReadableSeconds)*time.Second) + " searched."
	if isSearched(was) && !r.HasKnownAF() {
		return "The AF is new. " + text
	}
	return text
}
