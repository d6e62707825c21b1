package report

import (
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
)

// The functions below word the limits of a course's finding: what was not read, and what was not looked for.

const (
	notReadLabel  = "Not read: "
	neverAssessed = "supraventricular beats, type of block or flutter, pacing, ST and QT"
	needsECG      = "ventricular rhythms and beats, long pauses and short episodes"
)

func seconds(n uint64) time.Duration { return time.Duration(n) * time.Second }

// timeRead returns how much of the window had a readable signal.
func timeRead(c stat.PatientCourse, window time.Duration) time.Duration {
	return max(window-seconds(c.UnreadSeconds), 0)
}

// limitationOf returns why a negative finding in a course would be unreliable, or "" if it is
// reliable.
func limitationOf(c stat.PatientCourse, window time.Duration) string {
	notAdmitted, missing := absentTime(c)
	if missing > missingForDoubt {
		return "the result lacks " + event.FormatDuration(missing)
	}
	r := rhythmSummary{patients: 1, counted: true, recorded: timeRead(c, window), window: window - notAdmitted, rejected: float64(c.RejectedBeats) / float64(max(c.Beats, 1))}
	for _, f := range c.FiveMinutes {
		if f.Analysable {
			r.analysable++
		}
	}
	return r.limitation()
}

// describeUnread says how much of the window was outside the stays, is missing, was on other gateways, had no signal, or was artefact.
func describeUnread(c stat.PatientCourse, window time.Duration) string {
	artefact := min(c.Total(event.Artefact).Seconds, c.UnreadSeconds)
	var parts []string
	lost := c.UnreadSeconds - artefact
	take := func(n uint64, what string) {
		if n = min(n, lost); n > 0 {
			parts, lost = append(parts, event.FormatDuration(seconds(n))+" "+what), lost-n
		}
	}
	notAdmitted, missing := absentTime(c)
	take(uint64(notAdmitted/time.Second), "not admitted")
	take(uint64(missing/time.Second), "missing")
	for _, p := range c.Elsewhere {
		take(p.UnreadSeconds, "on gateway "+p.Gateway)
	}
	if lost > 0 {
		text := event.FormatDuration(seconds(lost)) + " without signal"
		beganLate := func(e stat.Event) bool {
			return e.Kind == event.SignalLost && e.BeganEarlier && !e.Ongoing && e.Duration() >= time.Minute
		}
		if i := slices.IndexFunc(c.Events, beganLate); i >= 0 {
			text += " (the recording begins at " + Clock(window)(c.Events[i].To) + ")"
		}
		parts = append(parts, text)
	}
	if artefact > 0 {
		parts = append(parts, event.FormatDuration(seconds(artefact))+" of artefact")
	}
	if parts == nil {
		return "All of the time was read"
	}
	return notReadLabel + strings.Join(parts, ", ")
}

// describeNotAssessed says what was not looked for, which is more where the gateway did not analyse the ECG.
func describeNotAssessed(c stat.PatientCourse) string {
	var bySums uint64
	for _, f := range c.FiveMinutes {
		if !f.ECGAnalysed && !f.HeartRate.Absent() {
			bySums += f.ObservedSeconds
		}
	}
	switch {
	case c.AnalysedSeconds == 0:
		return "From five-minute means. Not looked for: " + needsECG + "; " + neverAssessed
	case bySums > 0:
		return "Not looked for: " + neverAssessed + "; in " + event.FormatDuration(seconds(bySums)) + " known from five-minute means only, " + needsECG
	}
	return "Not looked for: " + neverAssessed
}
