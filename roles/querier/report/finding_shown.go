package report

import (
	"strings"

	"statnet/internal/cli"
)

// The terminal and the page show the finding of sums without what their figures state, and advise only
// what the querier may do. JSON, CSV and FHIR have the whole finding, for any reader.

// shownTitle returns the title of the finding. It advises an ECG only to a querier who may know the patients.
func shownTitle(o Output) string {
	if o.IndividualLevel || o.MayQueryTrends {
		return o.Finding.Title
	}
	return withoutECG(o.Finding.Title)
}

func withoutECG(title string) string {
	return strings.TrimSuffix(title, " "+joinSentences(checkWithECG))
}

// describeLimits returns the terminal's short form of the finding's text.
func (r rhythmSummary) describeLimits(unjudged bool) string {
	doubt, pauses := r.limitation(), "pauses"
	if unjudged || isAboutRecordedTime(doubt) { // the title or the row "recorded" has it
		doubt = ""
	}
	if r.pausesCounted {
		pauses = "long pauses"
	}
	blind := "sums cannot show VT, VF, asystole, " + pauses + ", short AF, slow or fast episodes or an ended signal"
	if r.patients > 1 {
		blind += ", and can mask one patient's finding"
	}
	return joinSentences(doubt, r.describeGaps(), blind, notADiagnosis)
}

// isAboutRecordedTime reports whether a result of [rhythmSummary.limitation] states the recorded time.
func isAboutRecordedTime(limitation string) bool { return strings.HasPrefix(limitation, "recorded ") }

// savedFinding returns the finding for CSV and FHIR. Only the page derives that of a [screening].
func savedFinding(o Output) *Finding {
	if o.Finding != nil {
		return (*Finding)(o.Finding)
	}
	return pageFinding(o)
}

// pageFinding returns the finding for the page, or nil if there is none.
func pageFinding(o Output) *Finding {
	if s, _ := screeningOf(o); s.advice != "" {
		return &Finding{Title: s.advice, Text: notADiagnosis, Look: true}
	}
	o, r := withScreening(o)
	if o.Finding == nil || TrendsOf(o.Result) != nil {
		return (*Finding)(o.Finding)
	}
	doubt, blind := r.limitation(), r.listBlindSpots()
	isAFigure := isAboutRecordedTime(doubt) || strings.HasSuffix(doubt, doNotFit)
	if o.Finding.Unjudged || isAFigure { // the title of an unjudged finding has it
		doubt = ""
	}
	if o.MayQueryTrends {
		blind += adviseTrends
	}
	f := Finding(*o.Finding)
	f.Title, f.Text = shownTitle(o), joinSentences(doubt, r.describeGaps(), blind, r.describePooling(), notADiagnosis)
	if rest, ok := strings.CutPrefix(f.Title, cli.Count(int(r.pauses), "pause")); ok { // a figure has their number
		f.Title = plural(int(r.pauses), "Pause") + rest
	}
	return &f
}
