package report

import (
	"fmt"
	"slices"
	"strings"
)

// The first sheet of a report is often passed on alone, so it says how its findings were made and
// shows the ECG behind its headline.

// AfterDischarge returns the finding without the advice to check a patient who has left the ward.
func (f TrendFinding) AfterDischarge() TrendFinding {
	if f.Advice == checkPatient {
		f.Title, f.Advice = strings.Replace(f.Title, " "+joinSentences(f.Advice), "", 1), ""
	}
	return f
}

// describeMethod returns the caveat about the analysis, which depends on whether it had an ECG.
func (h Holter) describeMethod() string {
	const limits = " It can miss or misname events, and does not replace a 12-lead ECG."
	if h.AnalysedSeconds == 0 {
		return "The analysis is automatic and uses only the beat intervals of one lead or sensor." + limits
	}
	return "The analysis is automatic and uses one ECG lead." + limits
}

// drawExcerpt draws one row of the leading event's ECG, or of an equally urgent event of its kind if
// only that has a strip. It returns nil if there is no leading event.
func (h Holter) drawExcerpt(panes []pane) *Excerpt {
	if h.Leading == nil {
		return nil
	}
	e := *h.Leading
	if other := h.firstWithStrip(e); h.StripOf(e) == nil && h.isOpen(other) {
		e = other
	}
	out := &Excerpt{Title: e.AsFinding().Describe(h.clock)}
	strip := h.StripOf(e)
	if strip == nil || !drawable(*strip) {
		return out
	}
	p := panes[slices.IndexFunc(panes, func(p pane) bool { return p.strip == strip })] // every strip has a pane
	s := h.chartStrip(*strip, p.traceID(), out.Title)
	s.Beats = beatsOf(*strip, h.Events)
	out.ECG = s.Row(e.From, e.To)
	out.Scale = fmt.Sprintf("from ECG %d, 25 mm/s, %d mm/mV", p.Number, s.Gain())
	return out
}
