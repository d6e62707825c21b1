package report

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// figuresIn returns the figures of a page as they read.
func figuresIn(p Page) (out []string) {
	for _, f := range p.ForDisplay().Figures {
		out = append(out, oneLine(f.Name+" "+f.Value+" "+f.Unit))
	}
	return out
}

// hourOfOne returns an hour of p-1, half of whose accepted intervals last 700 ms and half 900 ms.
func hourOfOne(t *testing.T, statistic stat.Statistic, accepted, rejected uint64) Input {
	t.Helper()
	spec := stat.Spec{Statistic: statistic, Signal: stat.RR}
	r, err := stat.Compute(spec, stat.Sums{Sel: spec.Selection(), Patients: min(accepted, 1), N: accepted, S1: 800 * accepted,
		S2: 650_000 * accepted, WRR: 10_000 * accepted, REJ: rejected, OBS: 3600})
	must.OK(t, err)
	in := emptyInput()
	in.setPatients("p-1")
	in.setResult(r)
	return in
}

func TestAVarianceShowsTheRateAndTheIrregularBeats(t *testing.T) {
	in := hourOfOne(t, stat.Variance, 2100, 2100) // the accepted intervals alone would give 75/min
	answer, _ := answerOf(in.Output)
	must.Equal(t, answer, []string{
		"RR variance             10\u202f005 ms²",
		"Mean heart rate         70/min",
		"Irregular or disturbed  50.0 % of the beats",
		"The variance omits these beats, and is probably too low.",
		"Possible AF, many ectopic beats or a poor signal: check with an ECG.",
	})
	must.Equal(t, figuresIn(in.Page()), []string{"RR variance 10 005 ms², 1 h", "SDNN (its square root) 100 ms", "Mean heart rate 70 /min",
		"Irregular or disturbed 50.0 % of the beats", "Recorded 100 % of time"})
	must.Equal(t, in.Page().Finding.Look, true)
}

func TestOnlyOnePatientWithManyIrregularBeatsGetsAdvice(t *testing.T) {
	for _, statistic := range []stat.Statistic{stat.Variance, stat.StdDev} {
		for _, percent := range []uint64{10, 11} {
			for _, named := range [][]string{nil, {"p-1"}, {"p-1", "p-2"}} {
				in := withRejected(t, stat.Spec{Statistic: statistic, Signal: stat.RR}, percent)
				if named != nil {
					in.setPatients(named...)
				}
				for _, text := range []string{printedAs(t, cli.Table, in.Output), document(t, in.WriteHTML)} {
					must.Contains(t, text, irregularName)
					must.ContainsIf(t, text, "Possible AF", percent > 10 && len(named) == 1)
					must.Equal(t, strings.Count(text, "probably"), boolToInt(percent > 10))
				}
			}
		}
	}
}

func TestAHeartWithoutAnAcceptedBeatGetsAdvice(t *testing.T) {
	text := oneLine(printedAs(t, cli.Table, hourOfOne(t, stat.Variance, 0, 4260).Output))
	must.Contains(t, text, "Mean heart rate 71/min Irregular or disturbed 100.0 % of the beats Possible AF")
}

func TestTheScreeningStaysOutOfTheExports(t *testing.T) {
	in := hourOfOne(t, stat.Variance, 2100, 9000)
	must.Equal(t, in.Output.Finding, nil)
	for _, text := range []string{printedAs(t, cli.JSON, in.Output), printedAs(t, cli.CSV, in.Output), document(t, in.WriteCSV), bundleOf(t, in, "")} {
		must.ContainsIf(t, text, "eart rate", false)
		must.Contains(t, text, "probably understate the variability")
	}
}
