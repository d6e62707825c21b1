package report

import (
	"slices"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

func rateText(d stat.Decimal) string {
	rate, ok := d.Float()
	return orAbsent(ok, chart.Grouped(rate, 0))
}

// wardLines returns the finding of each patient, the most urgent first.
func wardLines(all Trends, window time.Duration) []string {
	width := 0
	for _, c := range all {
		width = max(width, len(c.Summary.Patient))
	}
	var rows [][]string
	for c := range all.byUrgency().Unpacked() {
		rows = append(rows, []string{c.Patient, describeBriefly(c, window, terminalWidth-width-2)})
	}
	return append(alignRows(rows), wrap("To list a patient's events, query that patient alone: --patient "+rows[0][0], terminalWidth)...)
}

// describeBriefly words a patient's finding for two lines of so many columns. If it needs more, only
// the usual advice and the names of events that rank below VT and are not dangerous give way.
func describeBriefly(c stat.PatientTrend, window time.Duration, columns int) string {
	c = c.UntilFileEnd()
	f := FindingOf(c, window)
	switch {
	case f.AfterFile:
		return f.Title
	case f.Moved:
		return joinSentences(f.Title, f.Absences)
	case IsMissing(c):
		return joinSentences(f.Title, f.Absences, f.Elsewhere)
	}
	title := f.Title
	if f.Advice != checkPatient {
		title = joinSentences(f.Headline, f.ending)
	}
	rest := append(describeRateBesideHeadline(c, f), describeUnnamedKinds(c, f), describeAFBesideHeadline(c, f), describeUnreadBesideHeadline(c, f, window))
	compose := func(parts ...string) string { return joinSentences(append(parts, rest...)...) }
	named, shortened := describeOtherFindings(c.ForDisplay(), f, window)
	essential := compose(title, shortened)
	room := max(2, len(wrap(essential, columns)))
	for _, text := range []string{compose(f.Title, named), compose(title, named)} {
		if len(wrap(text, columns)) <= room {
			return text
		}
	}
	return essential
}

// describeRateBesideHeadline returns an unusual mean rate, and a doubt that neither AF nor unread time accounts for.
func describeRateBesideHeadline(c stat.PatientTrend, f TrendFinding) (said []string) {
	if f.Mean != nil && len(f.Events) > 0 {
		said = append(said, describeMean(*f.Mean))
	}
	isAccountedFor := f.Unjudged || hasAF(c) || isAboutRecordedTime(f.Doubt)
	if !isAccountedFor {
		said = append(said, f.Doubt)
	}
	return said
}

// describeUnnamedKinds returns the kinds of which all events were counted but not listed.
func describeUnnamedKinds(c stat.PatientTrend, f TrendFinding) string {
	c.EventTotals = slices.DeleteFunc(slices.Clone(c.EventTotals), func(t stat.EventTotal) bool {
		return slices.ContainsFunc(f.Events, func(e stat.Event) bool { return e.Topic().Is(t.Kind) })
	})
	return unlistedText(c)
}

// describeAFBesideHeadline returns what the headline does not say about AF, or about irregular rhythm.
func describeAFBesideHeadline(c stat.PatientTrend, f TrendFinding) string {
	switch {
	case describeOutrankedAF(c, f.Events) != "", strings.Contains(f.Headline, continuous):
	case hasAF(c):
		return "AF burden " + burdenPercent(c) + " %" + describeUnsearched(c)
	case f.Irregular && !f.Events[0].Topic().Is(event.Irregular):
		return "irregular rhythm, possible AF"
	}
	return ""
}

// describeUnreadBesideHeadline returns the unread time, unless the headline accounts for it.
func describeUnreadBesideHeadline(c stat.PatientTrend, f TrendFinding, window time.Duration) string {
	lacksOnlySignal := f.Absences == "" && f.Elsewhere == "" && c.Total(event.Artefact).Seconds == 0
	isInHeadline := f.Unjudged && isAboutRecordedTime(f.Doubt) && lacksOnlySignal
	if isInHeadline || f.NotRead == AllRead {
		return ""
	}
	c.Events = slices.DeleteFunc(slices.Clone(c.Events), isLateStart) // its time would need another line
	return describeUnread(c, window)
}

// describeOtherFindings names the kinds of event beside the headline, AF and an ended signal.
// Dangerous events come first, with their figures. Of the others, the shortened form only counts
// those that rank below VT.
func describeOtherFindings(c stat.PatientTrend, f TrendFinding, window time.Duration) (named, shortened string) {
	dangerous, omitted := selectDangerous(c, f)
	var names []string
	for _, e := range dangerous {
		names = append(names, describeDangerous(c, e, clockOf(c, window)))
	}
	if omitted > 0 {
		names = append(names, cli.Count(omitted, "more dangerous event"))
	}
	graver := slices.Clone(names)
	for _, e := range f.Events {
		isWorded := slices.ContainsFunc(dangerous, func(d stat.Event) bool { return d.Topic() == e.Topic() })
		isEnd := f.Ended != nil && e == *f.Ended
		isAtrial := e.Kind == event.AtrialFibrillation || e.Topic().Is(event.Irregular)
		if isEnd || isAtrial || isWorded || e.Topic() == f.Events[0].Topic() {
			continue
		}
		if e.Untimed = 0; !slices.Contains(names, e.Name()) { // the name of untimed pauses has their number
			names = append(names, e.Name())
			if e.Priority() <= event.PriorityNonSustainedVT {
				graver = append(graver, e.Name())
			}
		}
	}
	if names == nil {
		return "", ""
	}
	if n := len(names) - len(graver); n > 0 {
		graver = append(graver, cli.Count(n, "lesser finding"))
	}
	return "also: " + strings.Join(names, "; "), "also: " + strings.Join(graver, "; ")
}

// patientLines returns the finding, the events and the hours of a trend's only patient.
func patientLines(c stat.PatientTrend, o Output) []string {
	c.Cut = nil // it has a row among the warnings
	f := FindingOf(c, o.Window.Length())
	if IsMissing(c) || f.AfterFile {
		return alignRows([][]string{{c.Patient, joinSentences(f.Title, strings.TrimSuffix(strings.TrimSuffix(f.Text, notADiagnosis), " "))}})
	}
	title := f.Title
	if !f.Unjudged && !isAboutRecordedTime(f.Doubt) {
		title = joinSentences(title, f.Doubt)
	}
	return alignRows(slices.Concat([][]string{{c.Patient, title}}, eventRows(patientFinding{c.ForDisplay(), f}, o.Window.Length()), hourRows(o)))
}

// whyMissing says why a patient has no data.
func whyMissing(c stat.PatientTrend) string {
	if c.Admitted != nil {
		return "admitted at " + FormatTimeOfDay(*c.Admitted) + "; no data yet"
	}
	why := strings.ReplaceAll(c.Missing, "_", " ")
	if c.Gateway != "" {
		why = c.Gateway + ": " + why
	}
	if n := len(c.Elsewhere); n > 0 {
		why += "; earlier data on " + c.Elsewhere[n-1].Gateway
	}
	return why
}

// hoursOfTrend aggregates a patient's five-minute values by the hour.
func hoursOfTrend(c stat.PatientTrend, from, to time.Time) (out []hour) {
	windows, err := stat.Hours(from.Unix(), to.Unix())
	if err != nil {
		return nil // the querier has validated the window
	}
	five := c.FiveMinutes
	for _, w := range windows {
		h := hour{From: localTime(w.From), Epochs: int(w.To-w.From) / stat.EpochSeconds, to: localTime(w.To), noBeats: true}
		beats, minutes, isAFKnown := 0.0, 0.0, false
		for ; len(five) > 0 && five[0].From.Unix() < w.To; five = five[1:] {
			if rate, ok := five[0].HeartRate.Float(); ok && rate > 0 && !five[0].RateUnreliable {
				beats, minutes = beats+float64(five[0].Beats), minutes+float64(five[0].Beats)/rate
			}
			if five[0].AFAnalysed {
				h.inAF, h.readable = h.inAF+five[0].AFSeconds, h.readable+five[0].AFReadableSeconds
				isAFKnown = isAFKnown || five[0].HasAFBurden()
				continue
			}
			h.Analysable += boolToInt(five[0].Analysable)
			h.Irregular += boolToInt(five[0].Irregular)
		}
		if !isAFKnown {
			h.readable = 0
		}
		if c.AF != nil && h.Analysable == 0 {
			h.Epochs = 0 // there is no irregular rhythm to show
		}
		if minutes > 0 {
			h.Known, h.noBeats, h.Mean = true, false, beats/minutes
			h.Low, h.High = h.Mean, h.Mean
		}
		out = append(out, h)
	}
	return out
}

func boolToInt(is bool) int {
	if is {
		return 1
	}
	return 0
}
