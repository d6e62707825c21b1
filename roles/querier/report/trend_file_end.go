package report

import (
	"slices"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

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
