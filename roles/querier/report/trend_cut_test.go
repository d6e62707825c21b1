package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
)

// formatsOf returns a day's trends in every format, each with single spaces between its words.
func formatsOf(t *testing.T, from time.Time, all ...stat.PatientTrend) map[string]string {
	t.Helper()
	in := emptyInput()
	in.Output.Window, in.Output.Gateways = OutputWindow{From: from, To: from.Add(24 * time.Hour)}, Gateways{Asked: 1, Included: 1}
	in.setTrends(t, all)
	formats := map[string]string{
		"terminal": printedAs(t, cli.Table, in.Output), "JSON": printedAs(t, cli.JSON, in.Output), "CSV": printedAs(t, cli.CSV, in.Output),
		"HTML": document(t, in.WriteHTML), "FHIR": bundleOf(t, in, ""), "stored warnings": fmt.Sprint(in.Page().Caveats().Faults),
	}
	for name, text := range formats {
		formats[name] = strings.Join(strings.Fields(text), " ")
	}
	return formats
}

func TestEveryFormatNamesTheCutOfATrend(t *testing.T) {
	level.SkipIfQuick(t)
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	const said = "the result leaves out 22 Nov 23:58 to 23 Nov 00:00 UTC"
	for _, cut := range [][]stat.Period{nil, {{From: from.Add(-2 * time.Minute), To: from}}} {
		healthy, empty := days.New(from, true).Trend("p-0001"), stat.PatientTrend{Patient: "p-0002", Gateway: "gw-1", Missing: "no_data"}
		healthy.Cut, empty.Cut = cut, cut
		for whom, all := range map[string][]stat.PatientTrend{"one": {healthy}, "empty": {empty}, "several": {healthy, empty}} {
			for format, text := range formatsOf(t, from, all...) {
				t.Run(whom+" in "+format, func(t *testing.T) {
					must.ContainsIf(t, text, said, cut != nil)
					if format == "terminal" {
						must.Equal(t, strings.Count(text, said), len(cut))
					}
					if cut != nil {
						must.Lacks(t, text, "time was read")
					}
				})
			}
		}
		must.ContainsIf(t, FindingOf(healthy, 24*time.Hour).Text, AllRead, cut == nil)
	}
}
