package report

import (
	"strings"

	"statnet/stat"
)

// moments returns the mean and the standard deviation of an hour of a series, as far as they are
// known. The mean of the signal hr is omitted, because it is the hour's heart rate. The names are
// those of CSV rows, so they never change.
func (h *hour) moments(signal stat.Signal) (out []field) {
	add := func(label, name string, q stat.Quantity) {
		if !q.Value.Absent() {
			out = append(out, field{label: label, name: name, exact: q.Value, unit: q.Unit, hour: h})
		}
	}
	if signal == stat.HR {
		add("stddev", "SD of heart rates", h.signalDeviation)
		return out
	}
	add("mean", "Mean RR interval", h.signalMean)
	add("stddev", "SD of RR intervals", h.signalDeviation)
	return out
}

// shortMomentNames maps the labels of [hour.moments] to their names in the terminal.
var shortMomentNames = map[string]string{"mean": "mean RR", "stddev": "SD"}

// describeMoments returns [hour.moments] for the terminal, or "" if there are none.
func (h *hour) describeMoments(signal stat.Signal) string {
	var parts []string
	for _, f := range h.moments(signal) {
		parts = append(parts, shortMomentNames[f.label]+" "+f.textWithUnit())
	}
	return strings.Join(parts, ", ")
}

// momentFields returns [hour.moments] for all hours. They are not among [fieldsOf], because their
// CSV rows follow the released ones.
func momentFields(o Output) (out []field) {
	note := describeRejected(o)
	if note != "" {
		note += " of the window" // an hour's own share is not in the result
	}
	for _, h := range hoursOf(o) {
		for _, f := range h.moments(o.Signal) {
			f.note = note
			out = append(out, f)
		}
	}
	return out
}
