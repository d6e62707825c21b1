package report

import (
	"fmt"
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
