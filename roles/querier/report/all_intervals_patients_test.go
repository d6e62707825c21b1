package report

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

func TestEveryOutputSaysOnceWhomAllIntervalsDescribe(t *testing.T) {
	for note, n := range map[string]stat.Bounds{
		"patient has no accepted interval, and is only":     {Least: 1, Most: 1},
		"to 2 patients have no accepted interval, and are ": {Least: 1, Most: 2},
		"of all intervals; a patient or a stay without":     {Least: 2, Most: 2},
		"as in pure bigeminy, would not be in this result":  {},
	} {
		in := inputOf(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: true})
		in.Output.OnlyInAll, in.Output.MayOmitBigeminy = n, n.Most != 1
		in.Output.NotePatientsOfAll()
		for _, text := range []string{printedAs(t, cli.Table, in.Output), printedAs(t, cli.CSV, in.Output), printedAs(t, cli.JSON, in.Output),
			document(t, in.WriteHTML), document(t, in.WriteCSV), bundleOf(t, in, "")} {
			must.Equal(t, strings.Count(strings.Join(strings.Fields(text), " "), note), 1)
		}
	}
}

func TestOnePatientBesideAPureBigeminyHasNoParts(t *testing.T) {
	in := withAllIntervals(t, stat.Variance, 2100)
	in.Output.Patients.Count, in.Output.OnlyInAll = 2, stat.Bounds{Least: 1, Most: 1}
	must.ContainsIf(t, printedAs(t, cli.Table, in.Output), "between", false)
	must.Contains(t, document(t, in.WriteHTML), "SDNN without irregular beats, ms")
}

func TestACohortsDeviationHasFiveFigures(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.RR, All: true})
	must.Equal(t, len(in.Page().Figures), 5)
	must.Contains(t, document(t, in.WriteHTML), "RMSSD of all intervals, ms")
}
