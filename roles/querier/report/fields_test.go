package report

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// withRejected returns a result of which the given share of the beats, in per cent, was rejected.
func withRejected(t *testing.T, spec stat.Spec, percent uint64) Input {
	t.Helper()
	in := inputOf(t, spec)
	o := &in.Output
	o.Beats.Count, o.Coverage.RejectedBeats.Count = 100*(100-percent), 100*percent
	if percent > 10 {
		o.Notes = append(o.Notes, "beats were rejected: "+stat.Caution(spec.Statistic))
	}
	o.AddFinding()
	return in
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// TestAVarianceSaysThatItUnderstates checks every form of a result, on both sides of the threshold.
// screen_test.go has the variance of RR intervals.
func TestAVarianceSaysThatItUnderstates(t *testing.T) {
	const caution = "leave out irregular and disturbed beats, and probably understate the variability"
	const advice = "--stat trend judges the rhythm of a patient and --stat arrhythmia that of a cohort, if the policy grants it."
	for _, spec := range []stat.Spec{
		{Statistic: stat.Variance, Signal: stat.HR}, {Statistic: stat.StdDev, Signal: stat.HR},
		{Statistic: stat.Summary, Signal: stat.RR}, {Statistic: stat.Summary, Signal: stat.HR}, {Statistic: stat.Arrhythmia, Signal: stat.RR},
		{Statistic: stat.Mean, Signal: stat.RR}, {Statistic: stat.RMSSD, Signal: stat.RR},
	} {
		hasDispersion := spec.Statistic != stat.Mean && spec.Statistic != stat.RMSSD
		for _, percent := range []uint64{10, 11} {
			in := withRejected(t, spec, percent)
			if !hasDispersion {
				in.Output.Notes = nil
			}
			isCautioned := hasDispersion && percent > 10
			terminal := oneLine(printedAs(t, cli.Table, in.Output))
			page := document(t, in.Page().Write)
			must.ContainsIf(t, page, caution, isCautioned)
			must.ContainsIf(t, page, "--stat", false)
			for _, text := range []string{terminal, page} {
				must.Equal(t, strings.Count(text, "ithout 11 % of the beats"), boolToInt(percent == 11))
			}
			for _, text := range []string{terminal, document(t, in.WriteCSV), bundleOf(t, in, "")} {
				must.ContainsIf(t, text, caution, isCautioned)
				must.ContainsIf(t, text, advice, isCautioned && spec.Statistic != stat.Arrhythmia)
			}
			if n := strings.Count(terminal, caution); n > 1 {
				t.Errorf("%v: the terminal has the caution %d times", spec, n)
			}
		}
	}
}

func TestTheCautionStandsDirectlyBelowTheVariance(t *testing.T) {
	in := withRejected(t, stat.Spec{Statistic: stat.Variance, Signal: stat.HR}, 40)
	must.Contains(t, oneLine(printedAs(t, cli.Table, in.Output)), "/min², without 40 % of the beats The variance and standard deviation leave out")
	must.Contains(t, document(t, in.Page().Write), `</dl><p class="small caution">* Without 40 % of the beats. The variance`)
}

func TestArrhythmiaSaysOnceThatItIsAHint(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Arrhythmia, Signal: stat.RR})
	must.Equal(t, strings.Count(strings.ToLower(oneLine(printedAs(t, cli.Table, in.Output))), "screening hint"), 1)
	must.Contains(t, printedAs(t, cli.CSV, in.Output), "note,\""+stat.Hint) // scripts rely on the rows
}

func TestAnAbsentValueHasNoBound(t *testing.T) {
	o := withRejected(t, stat.Spec{Statistic: stat.Max, Signal: stat.RR}, 20).Output
	must.Contains(t, printedAs(t, cli.CSV, o), "max,at least ")
	o.Value.Number = ""
	must.Contains(t, printedAs(t, cli.CSV, o), "max,absent")
}

func TestTheSlowestRateIsABoundIfManyBeatsWereRejected(t *testing.T) {
	for percent, isBound := range map[uint64]bool{1: false, 2: true} {
		o := withRejected(t, stat.Spec{Statistic: stat.Min, Signal: stat.HR}, percent).Output
		must.ContainsIf(t, printedAs(t, cli.CSV, o), "min,at most ", isBound)
	}
}
