// Package report presents the result of a query: it derives the clinical finding, and renders the
// result for a terminal and as HTML, CSV and FHIR.
//
//	         ┌─▶ Print        table, JSON, YAML or CSV
//	Input ───┼─▶ Page ─▶ HTML with a Holter report of each named patient
//	(Output) ├─▶ CSV
//	         └─▶ FHIR
//
// The package works on plain data that the querier has already verified. It contacts no node and
// writes no file. Times are shown in the local time zone. Trends stay compressed, and every format
// writes them patient by patient; see [Trend].
package report

import (
	"io"

	"statnet/stat"
)

// Input is a result together with the facts about its query that documents state.
type Input struct {
	Output    Output
	Querier   string // id of the querier, such as "dr-a"
	Cluster   string // name of the cluster
	Purpose   string // "clinical" or "research"
	MinCohort uint64 // counts that describe fewer patients are suppressed
}

// title returns the heading of every document.
func (in Input) title() string {
	title := NameOf(in.Output.Statistic, in.Output.Signal)
	if in.Output.Statistic == stat.Trend {
		title = "Heart rhythm"
	}
	switch {
	case len(in.Output.Named) > 0:
	case in.Output.Cohort == "all":
		title += " of all patients"
	default:
		title += " of cohort " + in.Output.Cohort
	}
	if in.Output.IsOfStudy {
		return title
	}
	return title + ", " + formatLength(in.Output.Window.Length())
}

// WriteHTML writes the result as a self-contained HTML file.
func (in Input) WriteHTML(w io.Writer) error {
	o := in.Output
	return WithPatients(in.Page(), TrendsOf(o.Result), o.Window.From, o.Window.To).Write(w)
}
