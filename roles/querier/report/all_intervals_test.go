package report

import (
	"encoding/json"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// withAllIntervals returns [hourOfOne] with 2,100 further intervals, of 500 and 1100 ms in equal numbers.
func withAllIntervals(t *testing.T, statistic stat.Statistic, accepted uint64) Input {
	t.Helper()
	in := hourOfOne(t, statistic, accepted, 2100)
	n := accepted + 2100
	in.Output.AllIntervals = stat.Moments{N: n, S1: 800 * n, S2: 650_000*accepted + 730_000*2100, M: 100, D2: 100 * 600 * 600}.Figures()
	return in
}

func answerLines(in Input) []string {
	lines, _ := answerOf(in.Output)
	return lines
}

func TestAllIntervalsComeFirst(t *testing.T) {
	in := withAllIntervals(t, stat.Variance, 2100)
	must.Equal(t, answerLines(in), []string{
		"All intervals            variance 50\u202f012 ms², RMSSD 600 ms",
		"Without irregular beats  variance 10\u202f005 ms²",
		"Mean heart rate          70/min",
		"Irregular or disturbed   50.0 % of the beats",
		"A poor signal can raise every figure.",
		"Possible AF, many ectopic beats or a poor signal: check with an ECG.",
	})
	must.Equal(t, figuresIn(in.Page()), []string{"Variance of all intervals 50 012 ms², 1 h", "Variance without irregular beats 10 005 ms²",
		"RMSSD of all intervals 600 ms", "Mean heart rate 70 /min", "Irregular or disturbed 50.0 % of the beats"})
	must.Contains(t, document(t, in.WriteHTML), "Recorded, % of time")
	must.Contains(t, document(t, in.WriteHTML), "SDNN without irregular beats, ms")
}

func TestAllIntervalsLeadADeviationUnlessSDNNWasTyped(t *testing.T) {
	const all, accepted = "All intervals            SD 224 ms, RMSSD 600 ms", "Without irregular beats  SDNN 100 ms"
	in := withAllIntervals(t, stat.StdDev, 2100)
	must.Equal(t, answerLines(in)[:2], []string{all, accepted})
	must.Equal(t, figuresIn(in.Page())[:2], []string{"SD of all intervals 224 ms, 1 h", "SDNN without irregular beats 100 ms"})
	in.Output.WantsSDNN = true
	must.Equal(t, answerLines(in)[:2], []string{accepted, all})
}

func TestShowingAPageLeavesTheStoredOneAsItIs(t *testing.T) {
	in := withAllIntervals(t, stat.Variance, 2100)
	page, again := in.Page(), in.Page()
	shown := page.ForDisplay()
	must.Equal(t, page.Figures, again.Figures)
	must.Equal(t, page.Table, again.Table)
	must.Equal(t, shown.ForDisplay(), shown)
}

func TestAPureBigeminyHasAllIntervals(t *testing.T) {
	in := withAllIntervals(t, stat.Variance, 0)
	must.Equal(t, answerLines(in)[:2], []string{
		"All intervals            variance 90\u202f043 ms², RMSSD 600 ms",
		"Without irregular beats  variance –",
	})
	must.Equal(t, figuresIn(in.Page())[0], "Variance of all intervals 90 043 ms², 1 h")
	must.Equal(t, in.Page().Finding.Look, true)
	must.Contains(t, bundleOf(t, in, ""), allVarianceLabel)
}

func TestThePartsOfACohortAreNotThoseOfAllIntervals(t *testing.T) {
	for statistic, want := range map[stat.Statistic]struct{ value, parts, figure string }{
		stat.Variance: {"variance 381 ms²", "  of which ", "Pooled SD without irregular beats, ms"},
		stat.StdDev:   {"pooled SD 20 ms", "  its variance ", "Pooled SD without irregular beats</dt>"},
	} {
		plain, in := inputOf(t, stat.Spec{Statistic: statistic, Signal: stat.RR}), inputOf(t, stat.Spec{Statistic: statistic, Signal: stat.RR, All: true})
		lines := answerLines(in)
		must.HasPrefix(t, lines[0], "All intervals ")
		must.Equal(t, lines[1], "Without irregular beats  "+want.value)
		must.HasPrefix(t, lines[2], want.parts)
		must.Contains(t, document(t, in.WriteHTML), want.figure, "within patients, without irregular beats", "between patients, without irregular beats")
		must.Lacks(t, document(t, plain.WriteHTML), "patients, without irregular beats")

		plain.Output.Verification.Proofs, in.Output.Verification.Proofs = "full", "full"
		must.Equal(t, strings.Count(printedAs(t, cli.Table, in.Output), "\n"), strings.Count(printedAs(t, cli.Table, plain.Output), "\n")+2)
	}
}

func TestOnlyAProvenResultSaysWhatIsDeclared(t *testing.T) {
	for _, proofs := range []string{"full", "none"} {
		for _, all := range []bool{true, false} {
			in := inputOf(t, stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: all})
			in.Output.Verification.Proofs = proofs
			for _, text := range []string{printedAs(t, cli.Table, in.Output), printedAs(t, cli.CSV, in.Output), document(t, in.WriteHTML)} {
				must.ContainsIf(t, text, "limit the sums of irregular beats, but do not show that they are exact", all && proofs == "full")
			}
		}
	}
}

func TestExportsAddAllIntervalsAfterTheReleasedValues(t *testing.T) {
	plain, in := inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.RR}), inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.RR, All: true})
	all := in.Output.AllIntervals
	keep(t, "ward", bundleOf(t, in, ""))
	must.Equal(t, printedAs(t, cli.CSV, in.Output), strings.Replace(printedAs(t, cli.CSV, plain.Output), "\nheart_rate,",
		"\nall_intervals_stddev,"+string(all.StdDev)+" ms\nall_intervals_rmssd,"+string(all.RMSSD)+" ms\nheart_rate,", 1))
	must.Contains(t, document(t, in.WriteCSV), "UTC,,\nSD of all intervals,21,ms,with irregular beats\nRMSSD of all intervals,33,ms,with irregular beats\n"+
		`Pooled SD of RR intervals,20,ms,"in 1 h, without irregular beats"`) // the report follows its page

	var before, after fhirBundle
	must.OK(t, json.Unmarshal([]byte(bundleOf(t, plain, "")), &before))
	must.OK(t, json.Unmarshal([]byte(bundleOf(t, in, "")), &after))
	released := len(before.Entries) - 5 // the rate, the share, the beats, the time and the report come last
	must.Equal(t, after.Entries[:released], before.Entries[:released])
	must.Equal(t, len(after.Entries), released+7)
	for i, want := range []struct {
		code  string
		value stat.Decimal
	}{{allStdDevLabel, all.StdDev}, {allRMSSDLabel, all.RMSSD}} {
		made := after.Entries[released+i].Resource
		must.Equal(t, len(made.Code.Coding), 1)
		must.Equal(t, made.Code.Coding[0].System+" "+made.Code.Coding[0].Code, "urn:statnet:measure "+want.code)
		must.Equal(t, string(made.Value.Value), string(want.value))
	}
}

func TestFiguresOfAllIntervalsMayLackOrDisagree(t *testing.T) {
	in := hourOfOne(t, stat.Variance, 0, 2)
	for want, sums := range map[string]stat.Moments{
		"variance –, RMSSD –":          {},
		"variance 0 ms², RMSSD 900 ms": {N: 2, S1: 1600, S2: 1_280_000, M: 1, D2: 810_000},
	} {
		in.Output.AllIntervals = sums.Figures()
		must.Contains(t, answerLines(in)[0], want)
		must.ContainsIf(t, document(t, in.WriteHTML), "RMSSD of all intervals", sums.M > 0)
		must.ContainsIf(t, bundleOf(t, in, ""), allRMSSDLabel, sums.M > 0)
	}
}

func TestEveryOutputSaysOnceWhyAllIntervalsLack(t *testing.T) {
	in := hourOfOne(t, stat.Variance, 2100, 0)
	faults := in.Page().Caveats().Faults
	in.Output.NoteWithoutAll("the window is longer than 35 days")
	for _, text := range []string{printedAs(t, cli.Table, in.Output), printedAs(t, cli.CSV, in.Output), printedAs(t, cli.JSON, in.Output),
		document(t, in.WriteHTML), document(t, in.WriteCSV), bundleOf(t, in, "")} {
		must.Equal(t, strings.Count(text, "figures of all intervals: the window is longer than 35 days"), 1)
	}
	must.Equal(t, in.Page().Caveats().Faults, faults)
}
