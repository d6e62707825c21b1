package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
	"statnet/test/must"
)

// wardWithPauses returns four patients who have two pauses in half an hour each.
func wardWithPauses(t *testing.T) Input {
	t.Helper()
	spec := stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR, Rhythm: true}
	r, err := stat.Compute(spec, stat.Sums{Sel: spec.Selection(), Patients: 4, N: 7740, S1: 800 * 7740, S2: 650_000 * 7740, WRR: 4000 * 7740,
		M: 7000, D2: 7000 * 900, REJ: 1260, OBS: 7200, Analysable: 24, Irregular: 6, Pauses: 2})
	must.OK(t, err)
	in := emptyInput()
	in.setResult(r)
	return in
}

func TestAPageGivesEachFigureOnceAndTheLimitsBelow(t *testing.T) {
	in := wardWithPauses(t)
	page := document(t, in.WriteHTML)
	inOrder(t, page, "Pauses over 3 s, or missed beats", "Irregular rhythm", "25.0", "Mean heart rate", "in 2 h", "RR variance*", "SDNN", "14 %", "These sums cannot show", "RMSSD")
	must.ContainsIf(t, page, "Rejected", false)
	must.ContainsIf(t, page, "2 pauses", false)
}

func TestACohortsPausesAreThoseOfAllItsTime(t *testing.T) {
	in := wardWithPauses(t)
	must.Equal(t, slices.Contains(figuresIn(in.Page()), "Pauses over 3 s 2 in 2 h"), true)
	must.Contains(t, document(t, in.WriteCSV), "Pauses over 3 s,2,,in 2 h\n")
	must.Contains(t, document(t, in.WriteCSV), "Mean heart rate,75,/min,in 30 min\n")
	must.Contains(t, bundleOf(t, in, ""), `"in 2 h"`)
}

func TestTheAdviceIsWhatTheQuerierMayDo(t *testing.T) {
	for name, tt := range map[string]struct{ individual, trends, wantECG bool }{
		"researcher":             {false, false, false},
		"doctor without trends":  {true, false, true},
		"doctor of some of them": {false, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			in := wardWithPauses(t)
			in.Output.Mark(tt.individual)
			if in.Output.MayQueryTrends = tt.trends; tt.trends {
				in.Output.TrendCommands = []string{"statnet query --stat trend"}
			}
			in.Output.AddFlag("--config a.yaml")
			terminal, page := oneLine(printedAs(t, cli.Table, in.Output)), document(t, in.WriteHTML)
			must.ContainsIf(t, terminal, "Check with an ECG", tt.wantECG)
			must.ContainsIf(t, page, "Check with an ECG", tt.wantECG)
			must.ContainsIf(t, terminal, "To see who and when: statnet query --stat trend --config a.yaml", tt.trends)
			must.ContainsIf(t, page, "query the trends", tt.trends)
			must.Contains(t, printedAs(t, cli.JSON, in.Output), "Check with an ECG")
		})
	}
}

func TestThePageDrawsTheBinsOfTheResult(t *testing.T) {
	for _, signal := range []stat.Signal{stat.RR, stat.HR} {
		in := withRejected(t, stat.Spec{Statistic: stat.Histogram, Signal: signal, Bins: 16}, 20)
		bins := binsOf(in.Output)
		must.Equal(t, len(bins), 16)
		must.Equal(t, slices.Contains(bins, chart.Bin{From: 780, To: 860, Count: 17600}), true)
		must.Contains(t, document(t, in.WriteHTML), `aria-label="Histogram`)
		must.Contains(t, in.Page().Caution, "omits the rejected beats")
		must.Equal(t, figuresIn(in.Page())[1], "Rejected 20.0 % of the beats")
	}
}

// profileOfOne returns an hour of p-1 whose accepted intervals last 800 ms, and whose rejected ones 1,600 ms.
func profileOfOne(t *testing.T, rejected uint64) Input {
	t.Helper()
	spec, accepted := stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 1}, 4500-2*rejected
	sums := stat.Sums{Sel: spec.Selection(), Patients: 1, N: accepted, S1: 800 * accepted, REJ: rejected, OBS: 3600}
	sums.Cells[0] = stat.CellSums{N: accepted, S1: 800 * accepted}
	r, err := stat.Compute(spec, sums)
	must.OK(t, err)
	must.OK(t, r.Date(0, 3600, []uint64{1}, 1))
	in := emptyInput()
	in.setPatients("p-1")
	in.setResult(r)
	return in
}

func TestNoSlowestHourIsFasterThanTheMean(t *testing.T) {
	for rejected, want := range map[uint64]bool{10: true, 300: false, 900: false} {
		must.ContainsIf(t, strings.Join(figuresIn(profileOfOne(t, rejected).Page()), "\n"), "Slowest hour", want)
	}
}

func TestHoursWithoutManyBeatsAreNoHeartRate(t *testing.T) {
	for rejected, wantRates := range map[uint64]int{10: 2, 900: 1} {
		in := profileOfOne(t, rejected)
		must.Contains(t, string(in.Page().Profile.Chart), acceptedRate)
		must.Equal(t, strings.Count(bundleOf(t, in, ""), loincHeartRate.Code), wantRates)
		for _, text := range []string{document(t, in.WriteCSV), printedAs(t, cli.CSV, in.Output), bundleOf(t, in, "")} {
			must.ContainsIf(t, text, acceptedRate, wantRates == 1)
		}
	}
}

func TestSuppressedHoursAreStatedOnce(t *testing.T) {
	in := profileOfOne(t, 10)
	o := &in.Output
	o.Coverage.RejectedBeats, o.Coverage.ObservedSeconds = stat.Cell{Closed: true}, stat.Cell{Closed: true}
	o.LeftOut = &LeftOut{Percent: 80, Text: "Two hours have too few patients."}
	o.Partial = &Shortfall{Title: "Partial result.", Text: "Missing: 2 h. " + o.LeftOut.Title()}
	page := document(t, in.WriteHTML)
	inOrder(t, page, "Answered for 80 %", "too few patients", `class="figures"`)
	for _, text := range []string{page, oneLine(printedAs(t, cli.Table, *o))} {
		must.ContainsIf(t, text, "not opened", false)
		must.Contains(t, text, "All rates count only the accepted beats")
	}
}

func TestAProfileWithSuppressedHoursExportsNoHeartRate(t *testing.T) {
	in := profileOfOne(t, 10)
	in.Output.Coverage.RejectedBeats = stat.Cell{Closed: true}
	for _, text := range []string{document(t, in.WriteCSV), printedAs(t, cli.CSV, in.Output), bundleOf(t, in, ""), document(t, in.WriteHTML)} {
		must.Contains(t, text, acceptedRate)
		must.ContainsIf(t, text, "Mean heart rate", false)
	}
	must.ContainsIf(t, bundleOf(t, in, ""), loincHeartRate.Code, false)
	must.Contains(t, printedAs(t, cli.CSV, in.Output), "\nheart_rate,") // scripts rely on it
	must.Equal(t, rhythmOf(in.Output).rate, 75.0)                       // the finding in JSON rests on it
}

func TestEpochsAreNotDrawnAsRegularIfManyBeatsWereRejected(t *testing.T) {
	for _, tt := range []struct {
		rejected uint64
		burden   stat.Decimal
		legends  int // one for each width
	}{{10, "0", 2}, {900, "0", 0}, {900, "0.5", 2}} {
		in := profileOfOne(t, tt.rejected)
		cells, _ := in.Output.Value.Object.([]stat.ProfileCell)
		cells[0].AnalysableSeconds, cells[0].IrregularBurden = new(uint64(3600)), &tt.burden
		page := document(t, in.WriteHTML)
		must.Equal(t, strings.Count(page, "grey: regular"), tt.legends)
		must.ContainsIf(t, page, "Irregular epochs", tt.legends > 0)
	}
}

func TestASuppressedBinDoesNotLookEmpty(t *testing.T) {
	for count, want := range map[stat.Cell]bool{{}: false, {Below: 10}: true} {
		var o Output
		o.Value.Object = stat.HistogramValue{Bins: []stat.HistogramBin{{From: "700", To: "800", Count: stat.Cell{Count: 50}}, {From: "800", To: "900", Count: count}}}
		must.ContainsIf(t, string(chartsOf(o)[0]), `class="night"`, want)
		must.ContainsIf(t, string(chartsOf(o)[0]), "suppressed", want)
	}
}

func TestTheWindowOfAStudyIsNoFault(t *testing.T) {
	for _, isOfStudy := range []bool{false, true} {
		in := inputOf(t, stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR})
		o := &in.Output
		o.IsOfStudy, o.Window.From = isOfStudy, o.Window.To.Add(-7*24*time.Hour)
		o.Coverage.ExpectedSeconds *= 7 * 24
		o.AddFinding()
		terminal, page := printedAs(t, cli.Table, *o), in.Page()
		must.ContainsIf(t, terminal, "% of the window", !isOfStudy)
		must.Contains(t, terminal, " per patient\n")
		must.ContainsIf(t, o.Finding.Title+o.Finding.Text, "of 168 h", !isOfStudy)
		must.ContainsIf(t, page.Title, ",", !isOfStudy)
		must.ContainsIf(t, page.When, "Nov 2026", !isOfStudy)
		must.ContainsIf(t, fmt.Sprint(page.Origin), "Nov 2026", isOfStudy)
		must.ContainsIf(t, fmt.Sprint(page.Figures, page.Table), "Recorded", !isOfStudy)
	}
}
