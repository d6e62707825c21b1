package report

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"statnet/config"
	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

func TestEachParticularWarningShows(t *testing.T) {
	for name, tt := range map[string]struct {
		want   string
		change func(*Output)
	}{
		"partial":     {"Partial result", func(o *Output) { o.Partial = &Shortfall{Title: "Partial result: lacks 2 of 6 patients."} }},
		"exclusion":   {"gw-3: no_answer", func(o *Output) { o.Gateways = emptyInput().Output.Gateways }},
		"suppression": {"Answered for 80 %", func(o *Output) { o.LeftOut = &LeftOut{Percent: 80, Text: "An earlier result overlaps."} }},
		"test-keys":   {InsecureKeys, func(o *Output) { o.Verification.Keys = InsecureKeys }},
		"no-proofs":   {"NO PROOFS", func(o *Output) { o.Verification = emptyInput().Output.Verification }},
		"synthetic":   {"SYNTHETIC", func(o *Output) { o.Gateways.Synthetic = 4 }},
		"rejected":    {"probably too low", func(o *Output) { o.Coverage.RejectedBeats.Count = 4400 }},
		"cut":         {"was rounded", func(o *Output) { o.Cut = "the window was rounded, so the result leaves out 18 Nov 11:10 to 11:14 UTC" }},
	} {
		t.Run(name, func(t *testing.T) {
			o := inputOf(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR}).Output
			o.Mark(true)
			o.Gateways = Gateways{Asked: 2, Included: 2}
			o.Verification.Status, o.Verification.Proofs = "verified", "full"
			o.Verification.Warnings = []string{"All servers " + permanentEndings[0].ending, config.SharedKeysWarning}
			must.ContainsIf(t, printedAs(t, cli.Table, o), tt.want, false)
			tt.change(&o)
			text := printedAs(t, cli.Table, o)
			inOrder(t, text, tt.want, "\npatients ")
			golden(t, "warning-"+name+".txt", text)
			for line := range strings.SplitSeq(text, "\n") {
				must.Equal(t, utf8.RuneCountInString(line) <= terminalWidth, true)
			}
		})
	}
}

func TestTheRequestedFigureComesFirst(t *testing.T) {
	o := inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.RR}).Output
	o.Finding = &OutputFinding{Title: "A finding.", Look: true}
	must.HasPrefix(t, printedAs(t, cli.Table, o), "Pooled SD")
	o.WantsSDNN = true
	must.HasPrefix(t, printedAs(t, cli.Table, o), "SDNN")
	must.Contains(t, printedAs(t, cli.Table, o), "\nA finding.\n\n")
}

func TestOnePatientInTheTerminal(t *testing.T) {
	in := holterWard(t)
	var text strings.Builder
	for _, c := range unpacked(in.Output.Result)[1:] {
		in.setTrends(t, []stat.PatientTrend{c})
		text.WriteString(printedAs(t, cli.Table, in.Output))
	}
	golden(t, "patient.txt", text.String())
}

func TestAnalysedTimeIsObservedTime(t *testing.T) {
	c := stat.PatientTrend{AnalysedSeconds: 600, FiveMinutes: []stat.FiveMinutes{{ECGAnalysed: true, ObservedSeconds: 300}, {ECGAnalysed: true, ObservedSeconds: 6}}}
	must.Equal(t, describeVentricular(c), "0 beats in 5 min of analysed ECG")
}

func TestACutTrendDoesNotClaimAllOfTheTime(t *testing.T) {
	o := dayInput(t, midnight, days.New(midnight, true).Trend("p-1")).Output
	o.Cut = "the window was rounded"
	must.ContainsIf(t, oneLine(printedAs(t, cli.Table, o)), "time was read", false)
}

func TestABriefFindingKeepsWhatMatters(t *testing.T) {
	d := paroxysmalDay()
	d.AddEvent(event.Asystole, time.Hour, 15*time.Second, 0)
	d.AddEvent(event.SignalLost, 23*time.Hour, time.Hour, 0)
	inOrder(t, describeBriefly(d.Trend("p-1"), 24*time.Hour, 40), "Asystole", "since 23:00", checkPatient, "AF burden", "Not read: 1 h")
}

func TestANumberStaysWithItsUnit(t *testing.T) {
	must.Equal(t, wrap("VT for 5 min", 9), []string{"VT for", "5 min"})
}
