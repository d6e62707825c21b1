package report

import (
	"io"
	"iter"

	"statnet/internal/cli"
	"statnet/stat"
)

// Print writes a result as the query command prints it. Format [cli.Table] is for people; the others
// get unrounded values under stable names.
func Print(w io.Writer, format cli.Format, o Output) error {
	all := TrendsOf(o.Result)
	switch {
	case format == cli.Table:
		return cli.Print(w, format, nil, terminalRows(o))
	case o.PerPatient != nil:
		o.Intervals = intervalsOf(o.PerPatient)
		return cli.Print(w, format, o, perPatientSheet(o))
	case all == nil:
		return cli.Print(w, format, o, exactRows(o))
	case format == cli.CSV:
		return all.WriteCSV(w)
	}
	return printTrends(w, format, o, all.Unpacked())
}

// PrintWithoutECG is like [Print] in JSON, but omits the ECG strips of trends.
func PrintWithoutECG(w io.Writer, o Output) error {
	all := TrendsOf(o.Result)
	if all == nil {
		return Print(w, cli.JSON, o)
	}
	return printTrends(w, cli.JSON, o, func(yield func(stat.PatientTrend) bool) {
		for c := range all.Unpacked() {
			if c.ECG = nil; !yield(c) {
				return
			}
		}
	})
}

func printTrends(w io.Writer, format cli.Format, o Output, all iter.Seq[stat.PatientTrend]) error {
	o.Value.Object = Trends{}
	return cli.PrintList(w, format, o, "value", all)
}
