package ecg

import (
	"fmt"
	"strconv"
	"strings"

	"statnet/internal/cli"
	"statnet/stat"
)

// beatSources and intervalChoices explain the values of --from and --beats.
var (
	beatSources     = map[string]string{"atr": "from its annotations", "detect": "detected in its ECG", "list": "from its list of intervals"}
	intervalChoices = map[string]string{"nn": "between beats annotated as normal", "all": "without an artefact filter", "clean": "accepted by the artefact filter"}
)

// terminalRows returns the rounded figures, an empty line, and then their warnings and their source.
func (r hrvResult) terminalRows(lead []string) cli.Rows {
	rows := cli.Rows{Lead: lead}
	add := func(name string, v *float64, scale float64, unit string) {
		if v == nil {
			rows.Add(name, "absent")
		} else {
			rows.Add(name, fmt.Sprintf("%.1f%s", *v*scale, unit))
		}
	}
	warn := func(text string) {
		label := "warning"
		for _, line := range cli.WrapWords(text, 60) {
			rows.Add(label, line)
			label = ""
		}
	}
	d, c := r.Derived, r.Screening
	add("SDNN", d.SDNN, 1, " ms")
	add("RMSSD", d.RMSSD, 1, " ms")
	add("pNN50", d.PNN50, 100, " %")
	add("RR variance", d.Variance, 1, " ms²")
	if r.All != nil {
		add("Variance, all intervals", floatOf(r.All.Variance), 1, " ms²")
		add("RMSSD, all intervals", floatOf(r.All.RMSSD), 1, " ms")
	}
	add("Mean RR interval", d.MeanRR, 1, " ms")
	add("Mean heart rate", d.MeanHR, 1, r.rateUnit())
	rows.Add("Irregular rhythm", fmt.Sprintf("%d of %s of 128 intervals", c.Irregular, cli.Count(int(c.Windows), "window")))
	rows.Add("Fast, slow beats", fmt.Sprintf("%d fast, %d slow", c.Tachycardia, c.Bradycardia))
	rows.Add("Pauses", strings.TrimSpace(fmt.Sprint(c.Pauses, " ", r.doubtPauses())))
	rows.Add("", "")
	if r.Unreliable != "" {
		warn(r.Unreliable + ": the intervals do not describe this. `statnet ecg events` lists such events.")
	}
	if r.Rejected != nil && *r.Rejected > 0.1 {
		effect := "the variability describes only the rest."
		if r.All != nil {
			effect = "the variability describes only the rest, except in the rows of all intervals."
		}
		if r.Beats != "clean" {
			effect = "--beats " + r.Beats + " does not apply that filter."
		}
		warn(fmt.Sprintf("The artefact filter rejects %.0f %% of the intervals: %s", 100**r.Rejected, effect))
	}
	rows.Add("record", r.Record)
	rows.Add("beats", fmt.Sprintf("%d, %s", r.Counts.Detected, beatSources[r.From]))
	intervals := fmt.Sprintf("%d, %s", r.Sums.N, intervalChoices[r.Beats])
	if r.Limits != "none" {
		intervals += ", of " + r.Limits + " ms"
	}
	rows.Add("intervals", intervals)
	rows.Notes = []string{disclaimer}
	return rows
}

// doubtPauses returns the words that follow the number of pauses, if no ECG can confirm them.
func (r hrvResult) doubtPauses() string {
	if r.From != "list" || r.Screening.Pauses == 0 {
		return ""
	}
	return "(or missed beats)"
}

// floatOf returns the value of d, or nil if it is absent.
func floatOf(d stat.Decimal) *float64 {
	if f, ok := d.Float(); ok {
		return &f
	}
	return nil
}

func (r hrvResult) rateUnit() string {
	if r.Unreliable != "" {
		return "/min, unreliable"
	}
	return "/min"
}

// exactRows returns the rows of --output csv. Scripts rely on their names and order.
func (r hrvResult) exactRows() cli.Rows {
	rows := cli.Rows{Head: []string{"figure", "value", "unit"}}
	rows.Add("record", r.Record+" ("+r.From+", "+r.Beats+", "+r.Limits+")", "")
	rows.Add("beats", r.Counts.Detected, "")
	s, d := r.Sums, r.Derived
	for _, x := range []struct {
		name string
		v    uint64
	}{{"N", s.N}, {"S1", s.S1}, {"S2", s.S2}, {"M", s.M}, {"D2", s.D2}, {"NN50", s.NN50}} {
		rows.Add(x.name, x.v, "")
	}
	for _, x := range []struct {
		name, unit string
		v          *float64
	}{{"mean RR", "ms", d.MeanRR}, {"HR", r.rateUnit(), d.MeanHR}, {"variance", "ms^2", d.Variance}, {"SDNN", "ms", d.SDNN},
		{"RMSSD", "ms", d.RMSSD}, {"pNN50", "", d.PNN50}, {"CV", "", d.CV}, {"rejected share", "", r.Rejected}} {
		rows.Add(x.name, formatFigure(x.v), x.unit)
	}
	c := r.Screening
	rows.Add("irregular windows", fmt.Sprintf("%d of %d", c.Irregular, c.Windows), "128 intervals")
	rows.Add("fast / slow beats", fmt.Sprintf("%d / %d", c.Tachycardia, c.Bradycardia), "")
	rows.Add("pauses", c.Pauses, r.doubtPauses())
	if r.All != nil {
		rows.Add("variance of all intervals", formatFigure(floatOf(r.All.Variance)), "ms^2")
		rows.Add("RMSSD of all intervals", formatFigure(floatOf(r.All.RMSSD)), "ms")
	}
	return rows
}

// formatFigure formats v with six decimals, or as "absent" if it is nil: a
// missing heart rate must not read as 0.
func formatFigure(v *float64) string {
	if v == nil {
		return "absent"
	}
	return strconv.FormatFloat(*v, 'f', 6, 64)
}
