package report

import (
	"html/template"
	"slices"
	"strconv"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

// burdenFigure returns the AF burden or, where that is not known, the share of irregular rhythm.
func (h Holter) burdenFigure() Figure {
	if h.AFBurden().Absent() {
		return h.irregularFigure()
	}
	f := Figure{Name: "AF burden", Value: burdenPercent(h.PatientTrend), Unit: "%", Look: hasAF(h.PatientTrend),
		Note: "of " + event.FormatDuration(seconds(h.AF.ReadableSeconds)) + describeUnsearched(h.PatientTrend)}
	if !hasAF(h.PatientTrend) {
		f.Note = "of " + describeTimeWithoutAF(h.PatientTrend)
	}
	if h.Finding.Irregular {
		f.Note, f.Look = f.Note+", with possible AF", true
	}
	return f
}

// irregularFigure returns the share of the analysable five minutes that were irregular.
func (h Holter) irregularFigure() Figure {
	analysable, irregular := 0, 0
	for _, f := range h.FiveMinutes {
		if f.Analysable && !f.RateUnreliable && !f.AFAnalysed {
			analysable, irregular = analysable+1, irregular+boolToInt(f.Irregular)
		}
	}
	f := Figure{Name: "Possible AF burden", Value: absent, Note: "not analysable", Look: h.Finding.Irregular}
	if analysable > 0 {
		f.Value, f.Unit, f.Note = percent(float64(irregular)/float64(analysable)), "%", "of analysable time"
	}
	return f
}

// afSection returns the figures and the timeline of AF; nil if no episode was found.
func (h Holter) afSection() *AFSection {
	if !hasAF(h.PatientTrend) {
		return nil
	}
	longest := Figure{Name: "Longest episode", Value: describeLongestAF(h.PatientTrend)}
	if e := h.LongestAF(); e != nil {
		longest.Unit = "from " + h.clock(e.From)
	}
	figures := []Figure{
		{Name: "Time in AF", Value: event.FormatDuration(seconds(h.AF.Seconds))},
		{Name: "Episodes", Value: chart.Grouped(float64(h.AF.Episodes), 0)},
		longest,
	}
	if h.AF.Episodes == 1 { // the time in AF would repeat its length, but rounded differently
		longest.Name = "One episode"
		figures = []Figure{longest}
	}
	if h.HasContinuousAF() { // its episodes only count the gaps
		figures = []Figure{figures[0], {Name: "Pattern", Value: "Continuous", Unit: "or nearly so"}}
	}
	rate := Figure{Name: "Mean rate in AF", Value: orAbsent(h.AF.HeartRate > 0, strconv.Itoa(h.AF.HeartRate)), Unit: "/min"}
	return &AFSection{Timeline: h.afTimeline().Whole(), Unsearched: h.AF.UnsearchedSeconds > 0, Figures: append(figures, rate)}
}

// AFRow draws a slim timeline of AF, to stand under the row of [Holter.Trend]. It is empty if no episode was found.
func (h Holter) AFRow() template.HTML {
	if !hasAF(h.PatientTrend) {
		return ""
	}
	return h.afTimeline().Row()
}

// afTimeline returns one row for a window of up to a day, and otherwise one for each calendar day.
func (h Holter) afTimeline() chart.AFTimeline {
	t := chart.AFTimeline{Label: "AF timeline. " + DescribeAF(h.PatientTrend)}
	if h.To.Sub(h.From) <= longestDay {
		t.Rows = []chart.AFRow{h.afBetween(h.From, h.To)}
		return t
	}
	for from, to := h.From, h.From; from.Before(h.To); from = to {
		for to.Before(h.To) && to.Day() == from.Day() {
			to = to.Add(seconds(stat.EpochSeconds))
		}
		row := h.afBetween(from, to)
		t.Rows, t.Label = append(t.Rows, row), t.Label+"; "+row.Name+": "+row.Burden
	}
	return t
}

// afBetween returns the row of the timeline for [from, to).
func (h Holter) afBetween(from, to time.Time) chart.AFRow {
	row := chart.AFRow{Name: from.Format("Mon 2")}
	var inAF, readable float64
	isKnown := false
	for at := from; at.Before(to); at = at.Add(seconds(stat.EpochSeconds)) {
		e := chart.AFEpoch{From: at, Unread: 1}
		if i, ok := slices.BinarySearchFunc(h.FiveMinutes, at, compareStart); ok {
			switch f := h.FiveMinutes[i]; {
			case f.AFAnalysed:
				e.AF, e.Unread = float64(f.AFSeconds)/stat.EpochSeconds, 1-float64(f.AFReadableSeconds)/stat.EpochSeconds
				inAF, readable = inAF+float64(f.AFSeconds), readable+float64(f.AFReadableSeconds)
				isKnown = isKnown || f.HasAFBurden()
			case !f.HeartRate.Absent():
				e.Unread, e.Unsearched = 0, 1
			}
		}
		row.Epochs = append(row.Epochs, e)
	}
	row.Burden = orAbsent(isKnown, percent(inAF/max(readable, 1))+" %")
	for _, e := range h.Events {
		if e.Kind == event.AtrialFibrillation && !e.BeganEarlier && !e.From.Before(from) && e.From.Before(to) {
			row.Onsets = append(row.Onsets, e.From.In(from.Location()))
		}
	}
	return row
}
