package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
)

// missingForDoubt is how much time a trend may lack before a negative finding is unreliable. The newest
// epochs are often still on their way to the ledger.
const missingForDoubt = 15 * time.Minute

// absentTime returns for how much of the window the patient was not admitted, and how much else the
// trend lacks.
func absentTime(c stat.PatientTrend) (notAdmitted, missing time.Duration) {
	for _, a := range c.Absences {
		if a.Reason == stat.NotAdmitted {
			notAdmitted += seconds(a.UnreadSeconds)
		} else {
			missing += seconds(a.UnreadSeconds)
		}
	}
	return notAdmitted, missing
}

// endsAbsent reports whether the trend says nothing about the end of its window, for a known reason.
func endsAbsent(c stat.PatientTrend) bool {
	return len(c.Absences) > 0 && c.Absences[len(c.Absences)-1].Ongoing
}

// describeAbsences says which periods a trend lacks and why; empty if it has no absence, and no file that has ended.
func describeAbsences(c stat.PatientTrend, window time.Duration) string {
	clock := clockOf(c, window)
	var parts []string
	for _, a := range c.Absences[:min(len(c.Absences), maxNamed)] {
		period := "from " + clock(a.From) + " to " + clock(a.To)
		if a.Reason == stat.NotAdmitted {
			parts = append(parts, "not admitted "+period)
		} else {
			parts = append(parts, "missing "+period+", "+because(a.Reason, a.Gateway))
		}
	}
	if more := len(c.Absences) - len(parts); more > 0 {
		parts = append(parts, "and "+cli.Count(more, "more period"))
	}
	if end := describeFileEnd(c, window); end != "" {
		parts = append(parts, end)
	}
	return Capitalise(strings.Join(parts, "; "))
}

// missingInAll names the patients whose trends have data but lack some of their time.
func missingInAll(all []stat.PatientTrend) string {
	var parts []string
	for _, c := range all {
		if _, missing := absentTime(c); missing > 0 {
			parts = append(parts, event.FormatDuration(missing)+" of "+c.Patient)
		}
	}
	if parts == nil {
		return ""
	}
	return "Missing from this result: " + ListNames(parts)
}

// describeElsewhere says where a patient's earlier data is; empty if the window has none.
func describeElsewhere(c stat.PatientTrend, window time.Duration) string {
	if len(c.Elsewhere) == 0 {
		return ""
	}
	return "Earlier data is " + listElsewhere(c, window) + ", and not in this result"
}

func listElsewhere(c stat.PatientTrend, window time.Duration) string {
	clock := clockOf(c, window)
	var parts []string
	for _, p := range c.Elsewhere {
		period := "from " + clock(p.From) + " to " + clock(p.To)
		if p.BeganEarlier {
			period = "until " + clock(p.To)
		}
		parts = append(parts, fmt.Sprintf("on gateway %s (%s)", p.Gateway, period))
	}
	return strings.Join(parts, " and ")
}

// elsewhereInAll is describeElsewhere for several patients.
func elsewhereInAll(all []stat.PatientTrend, window time.Duration) string {
	var parts []string
	for _, c := range all {
		if len(c.Elsewhere) > 0 {
			parts = append(parts, "of "+c.Patient+" "+listElsewhere(c, window))
		}
	}
	if parts == nil {
		return ""
	}
	return "Not in this result: earlier data " + ListNames(parts)
}

// timeElsewhere returns how much of the window the patient was on earlier gateways.
func timeElsewhere(c stat.PatientTrend) (d time.Duration) {
	for _, p := range c.Elsewhere {
		d += p.To.Sub(p.From)
	}
	return d
}

// DescribeCut names the parts of a typed window that a result leaves out, or returns "" if there are none.
func DescribeCut(parts []stat.Period) string {
	if len(parts) == 0 {
		return ""
	}
	var named []string
	for _, p := range parts {
		named = append(named, formatCutPart(p))
	}
	return "the window was rounded, so the result leaves out " + strings.Join(named, " and ")
}

// formatCutPart returns a period in local time, with seconds only if it has any.
func formatCutPart(p stat.Period) string {
	from, to := p.From.Local(), p.To.Local()
	clock := timeOfDay
	if from.Second() != 0 || to.Second() != 0 {
		clock = time.TimeOnly
	}
	start := from.Format("2 Jan " + clock)
	if to.YearDay() != from.YearDay() {
		clock = "2 Jan " + clock
	}
	return start + " to " + to.Format(clock+" MST")
}

// describeCut is [DescribeCut] for the trends of one result, which all have the same window.
func (all Trends) describeCut() string {
	if len(all) == 0 {
		return ""
	}
	return DescribeCut(all[0].Summary.Cut)
}

// timeAfterFile returns how much of the window follows the end of the patient's file, and is in no absence.
func timeAfterFile(c stat.PatientTrend, window time.Duration) time.Duration {
	if c.AfterFile == nil {
		return 0
	}
	after := c.AfterFile.Since(c.AfterFile.To.Add(-window))
	d := after.Length()
	for _, a := range c.Absences {
		d -= after.Since(a.From).Before(a.To).Length()
	}
	return max(d, 0)
}

// toleratedUnread returns the length up to which the last unread time, which lasts until the given time, does not
// end the signal. It is short in a file, because no later epoch will show that the heartbeat has returned.
func toleratedUnread(c stat.PatientTrend, until time.Time) time.Duration {
	switch {
	case c.AfterFile == nil:
		return signalEndsAfter
	case c.AfterFile.From.Sub(until) > event.PauseOver: // a few beats follow
		return event.MinAsystole
	}
	return event.PauseOver
}

// mayBeginArrest reports whether an event is a pause, VT or VF that had not ended with the signal.
func mayBeginArrest(e stat.Event) bool {
	kinds := []event.Kind{event.Pause, event.VentricularTachycardia, event.VentricularFibrillation}
	return e.Ongoing && e.Pattern == "" && slices.Contains(kinds, e.Kind)
}

// arrestAtFileEnd returns the pause, VT or VF that lasts until the end of the patient's file; nil if there is none.
func arrestAtFileEnd(c stat.PatientTrend) *stat.Event {
	i := slices.IndexFunc(c.Events, mayBeginArrest)
	if c.AfterFile == nil || i < 0 {
		return nil
	}
	return &c.Events[i]
}

// describeFileEnd says when the patient's file has ended; empty if it has not.
func describeFileEnd(c stat.PatientTrend, window time.Duration) string {
	if c.AfterFile == nil {
		return ""
	}
	return "the recording ended at " + clockOf(c, window)(c.AfterFile.From)
}

// liesAfterFile reports whether the patient's file had ended when the window began.
func liesAfterFile(c stat.PatientTrend, window time.Duration) bool {
	if c.AfterFile == nil {
		return false
	}
	return IsMissing(c) || c.AfterFile.Length() >= window
}

// findingAfterFile returns the finding of a trend of which [liesAfterFile] is true.
func findingAfterFile(c stat.PatientTrend, window time.Duration) TrendFinding {
	f := TrendFinding{Doubt: describeFileEnd(c, window) + ", before this period", AfterFile: true}
	f.Headline = Capitalise(f.Doubt)
	f.Finding = Finding{Title: joinSentences(f.Headline), Text: joinSentences(DescribeCut(c.Cut), notADiagnosis), Unjudged: true}
	return f
}

// fileEndsInAll names the patients whose files end within the window.
func fileEndsInAll(all Trends) string {
	var patients []string
	for _, c := range all {
		if c.Summary.AfterFile != nil && !c.Finding.AfterFile {
			patients = append(patients, c.Summary.Patient)
		}
	}
	if patients == nil {
		return ""
	}
	return "The recording ended within this period for " + ListNames(patients)
}
