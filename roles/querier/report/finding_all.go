package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
)

// FindingOfAll summarises the findings of a trend's patients, the most urgent first. For one
// patient it returns that patient's finding.
func FindingOfAll(all Trends, window time.Duration) *Finding {
	if len(all) == 1 {
		f := all[0].Finding.Finding
		return &f
	}
	var found, check, look, record []string
	var unclear patientsByReason
	var quiet Trends
	for _, c := range all.byUrgency() {
		p, f := c.Summary, c.Finding
		switch {
		case f.Look:
			found = append(found, f.Headline+" ("+p.Patient+")")
			if f.ending != "" {
				found[len(found)-1] += ". " + f.ending + " (" + p.Patient + ")"
			}
		case f.Unjudged:
			unclear.add(p.Patient, f.Doubt)
		default:
			quiet = append(quiet, c)
		}
		switch f.Advice {
		case checkPatient:
			check = append(check, p.Patient)
		case lookAtECG:
			look = append(look, p.Patient)
		case recordECG:
			record = append(record, p.Patient)
		}
	}
	if more := len(found) - maxNamed; more > 0 {
		found = append(found[:maxNamed], "findings in "+cli.Count(more, "more patient"))
	}
	parts, summaries := slices.Clone(found), all.Summaries()
	if text := afInAll(summaries); text != "" {
		parts = append(parts, text)
	}
	if unclear.patients > 0 {
		parts = append(parts, "nothing can be said of "+unclear.String())
	}
	parts = append(parts, nothingFoundIn(quiet, window)...)
	if len(parts) == 0 {
		return nil
	}
	return &Finding{Look: len(found) > 0, Unjudged: len(found) == 0 && unclear.patients > 0,
		Title: joinSentences(parts[0], advise("check %s first, then the patch", check), advise("look at the ECG of %s", look), advise("record an ECG of %s", record)),
		Text: joinSentences(append(parts[1:], missingInAll(summaries), elsewhereInAll(summaries, window), fileEndsInAll(all), all.describeCut(),
			describeNotAssessedInAll(all), notADiagnosis)...)}
}

func advise(format string, patients []string) string {
	if len(patients) == 0 {
		return ""
	}
	return fmt.Sprintf(format, ListNames(patients))
}

// nothingFoundIn says in how many patients nothing was found, and how much of their time was not read.
func nothingFoundIn(quiet Trends, window time.Duration) []string {
	if len(quiet) == 0 {
		return nil
	}
	found := fmt.Sprintf("nothing found in %s in %s", cli.Count(len(quiet), "patient"), ShortLength(window))
	var ectopy string
	if slices.ContainsFunc(quiet, func(c Trend) bool { return c.Finding.ectopy != "" }) {
		ectopy = "ectopic beats"
	}
	found += except(ectopy, slices.ContainsFunc(quiet, func(c Trend) bool { return c.Finding.ShortSVT != "" }))
	if slices.ContainsFunc(quiet, func(c Trend) bool { return c.Finding.mayHidePause }) {
		found += ", but " + pauseMayBeHidden
	}
	worst := slices.MaxFunc(quiet.Summaries(), func(a, b stat.PatientTrend) int { return cmp.Compare(a.UnreadSeconds, b.UnreadSeconds) })
	switch {
	case worst.UnreadSeconds == 0 && len(worst.Cut) > 0:
		return []string{found}
	case worst.UnreadSeconds == 0:
		return []string{found, "all of that time was read"}
	}
	return []string{found, fmt.Sprintf("not read of that time: at most %s (%s)", event.FormatDuration(seconds(worst.UnreadSeconds)), worst.Patient)}
}

// describeNotAssessedInAll says what was not looked for, and in which patients that was more.
func describeNotAssessedInAll(all Trends) string {
	text := "not looked for: " + neverAssessed
	for _, o := range omissions {
		var patients []string
		for _, c := range all {
			if slices.Contains(c.omitted, o) {
				patients = append(patients, c.Summary.Patient)
			}
		}
		if patients != nil {
			text += fmt.Sprintf("; in time known from %s (%s), %s", o.source, ListNames(patients), o.what)
		}
	}
	return text
}

// patientsByReason groups patients by the reason why nothing can be said about them.
type patientsByReason struct {
	patients int
	reasons  []string
	of       map[string][]string
}

func (b *patientsByReason) add(patient, reason string) {
	if b.of == nil {
		b.of = map[string][]string{}
	}
	if b.of[reason] == nil {
		b.reasons = append(b.reasons, reason)
	}
	b.of[reason] = append(b.of[reason], patient)
	b.patients++
}

// String names each reason once.
func (b *patientsByReason) String() string {
	var out []string
	for _, reason := range b.reasons {
		out = append(out, ListNames(b.of[reason])+" ("+reason+")")
	}
	return strings.Join(out, ", ")
}
