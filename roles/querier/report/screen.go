package report

import (
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

// A day's variance does not tell an irregular rhythm from a regular one, but the share of the beats
// that it omits does. The terminal and the page therefore show that share and the heart rate beside
// it. Both follow from the sums of every variance. They are not among [fieldsOf], so they enter
// neither the finding in JSON, nor CSV or FHIR.

const (
	irregularName   = "Irregular or disturbed"
	irregularAdvice = "Possible AF, many ectopic beats or a poor signal: " + checkWithECG + "."
)

// spreadNames maps the statistics that have a [screening] to their names in a sentence.
var spreadNames = map[stat.Statistic]string{stat.Variance: "variance", stat.StdDev: "standard deviation"}

// screening holds what accompanies a variance or standard deviation of RR intervals.
type screening struct {
	rate    field  // without a value if the sums give no plausible rate
	percent string // of the beats that were rejected
	isHigh  bool   // that share exceeds manyRejected
	caution string // empty unless the share is high and the statistic has a value
	advice  string // empty unless the share is high and the result is about one patient
}

// screeningOf returns false for any other statistic, and if there are no beats or they are suppressed.
func screeningOf(o Output) (s screening, ok bool) {
	spread, rejected := spreadNames[o.Statistic], o.Coverage.RejectedBeats.Count
	if spread == "" || o.Signal != stat.RR || o.Beats.Count+rejected == 0 {
		return s, false
	}
	ms, _ := o.Sums.Get("sum")
	rate := stat.HeartRate(o.Beats.Count, ms, rejected, o.Coverage.ObservedSeconds.Count)
	share := rejectedShare(o)
	s.rate = field{label: "heart_rate", name: displayNames["heart_rate"], exact: rate, unit: "1/min"}
	s.percent, s.isHigh = chart.Grouped(100*share, 1), share > manyRejected
	if s.isHigh && !o.Value.Absent() {
		s.caution = "The " + spread + " omits these beats, and is probably too low."
	}
	if s.isHigh && o.isOnePatient() {
		s.advice = irregularAdvice
	}
	return s, true
}

// lines returns the rows of the statistic, followed by the screening, for the terminal.
func (s screening) lines(rows [][]string) []string {
	if !s.rate.exact.Absent() {
		rows = append(rows, []string{s.rate.name, s.rate.textWithUnit()})
	}
	lines := alignRows(append(rows, []string{irregularName, s.percent + " % of the beats"}))
	for _, sentence := range []string{s.caution, s.advice} {
		if sentence != "" {
			lines = append(lines, sentence)
		}
	}
	return lines
}

// figures returns the screening for the page.
func (s screening) figures() (out []Figure) {
	if !s.rate.exact.Absent() {
		out = append(out, s.rate.figure())
	}
	return append(out, Figure{Name: irregularName, Value: s.percent, Unit: "% of the beats", Look: s.isHigh})
}

// shownFields returns [fieldsOf] for the terminal and the page, on which a screening replaces the notes
// about rejected beats.
func shownFields(o Output) []field {
	fields := fieldsOf(o)
	if _, ok := screeningOf(o); ok {
		for i := range fields {
			fields[i].note, fields[i].caution = "", ""
		}
	}
	return fields
}
