package report

import (
	"encoding/json"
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
		"The variance omits these beats, and is probably too low. A poor signal can",
		"instead raise it and the heart rate.",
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

func TestTheScreeningStaysOutOfTheJSON(t *testing.T) {
	in := hourOfOne(t, stat.Variance, 2100, 9000) // 185/min
	must.Equal(t, in.Output.Finding, nil)
	must.Lacks(t, printedAs(t, cli.JSON, in.Output), "heart_rate")
	for _, text := range []string{printedAs(t, cli.JSON, in.Output), printedAs(t, cli.CSV, in.Output), document(t, in.WriteCSV), bundleOf(t, in, "")} {
		must.Contains(t, text, "probably understate the variability")
	}
}

// codedValues returns the values of a bundle's Observations by their first code.
func codedValues(t *testing.T, text string) map[string]string {
	t.Helper()
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))
	values := map[string]string{}
	for _, e := range bundle.Entries {
		if r := e.Resource; r.Value != nil && r.Code.Coding != nil {
			values[r.Code.Coding[0].Code] = string(r.Value.Value) + " " + r.Value.Code
		}
	}
	return values
}

func TestExportsHaveTheRateAndTheIrregularBeats(t *testing.T) {
	for _, statistic := range []stat.Statistic{stat.Variance, stat.StdDev} {
		in := hourOfOne(t, statistic, 2800, 1400)
		must.Contains(t, printedAs(t, cli.CSV, in.Output), "eligible patients,6\nheart_rate,70 1/min\nrejected_share,0.333333\nhandling,")
		must.Contains(t, document(t, in.WriteCSV), "\nMean heart rate,70,/min,\nIrregular or disturbed,33.3,%,share of the beats\n")
		bundle := bundleOf(t, in, "")
		keep(t, string(statistic), bundle)
		must.Equal(t, codedValues(t, bundle)["8867-4"], "70 /min")
		must.Equal(t, codedValues(t, bundle)["rejected_share"], "0.333333 1")
	}
}

func TestExportsOfTooFewPatientsHaveNeitherRateNorShare(t *testing.T) {
	spec := stat.Spec{Statistic: stat.Variance, Signal: stat.RR}
	for patients, want := range map[uint64]bool{2: false, 3: true} {
		r, err := stat.ComputeCohort(spec, stat.Sums{Sel: spec.Selection(), Patients: patients, N: 2800, S1: 800 * 2800, S2: 650_000 * 2800, REJ: 1400, OBS: 3600}, 3)
		must.OK(t, err)
		in := emptyInput()
		in.setResult(r)
		must.ContainsIf(t, printedAs(t, cli.CSV, in.Output), "heart_rate", want)
		must.ContainsIf(t, printedAs(t, cli.CSV, in.Output), "rejected_share", want)
		for _, text := range []string{document(t, in.WriteCSV), bundleOf(t, in, "")} {
			must.ContainsIf(t, text, "Mean heart rate", want)
			must.ContainsIf(t, text, irregularName, want)
		}
	}
}

func TestOnlySDNNHasItsLOINCCode(t *testing.T) {
	const sdnn = "80404-7"
	must.Equal(t, codedValues(t, bundleOf(t, withAllIntervals(t, stat.StdDev, 2100), ""))[sdnn], "100.023818 ms")
	cohort := bundleOf(t, inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.RR}), "")
	must.Equal(t, strings.Count(cohort, sdnn), 1) // not the pooled deviation
	must.Equal(t, codedValues(t, cohort)[sdnn], "16.001818 ms")
	must.Lacks(t, bundleOf(t, inputOf(t, stat.Spec{Statistic: stat.StdDev, Signal: stat.HR}), ""), sdnn)
}

// steadyHeart returns the result of an hour of p-1, whose accepted intervals all last ms.
func steadyHeart(t *testing.T, statistic stat.Statistic, ms, accepted, rejected, observed uint64) Input {
	t.Helper()
	spec := stat.Spec{Statistic: statistic, Signal: stat.RR}
	r, err := stat.Compute(spec, stat.Sums{Sel: spec.Selection(), Patients: 1, N: accepted, S1: ms * accepted, S2: ms * ms * accepted, REJ: rejected, OBS: observed})
	must.OK(t, err)
	in := emptyInput()
	in.setPatients("p-1")
	in.setResult(r)
	return in
}

func TestOnePatientsAbnormalRateIsAFinding(t *testing.T) {
	for want, in := range map[string]Input{
		"Bradycardia, mean 30/min. Check with an ECG.":  steadyHeart(t, stat.Variance, 2000, 1800, 0, 3600),
		"Tachycardia, mean 120/min. Check with an ECG.": steadyHeart(t, stat.StdDev, 500, 7200, 0, 3600),
		"Bradycardia, mean 30/min. " + irregularAdvice:  steadyHeart(t, stat.Variance, 2000, 900, 900, 3600),
	} {
		terminal := oneLine(printedAs(t, cli.Table, in.Output))
		must.Contains(t, terminal, want)
		must.Equal(t, strings.Count(terminal, "with an ECG"), 1)
		must.Equal(t, in.Page().Finding.Title, want)
		must.ContainsIf(t, printedAs(t, cli.JSON, in.Output), "cardia", false)
		in.Output.Named = nil
		must.ContainsIf(t, printedAs(t, cli.Table, in.Output)+document(t, in.WriteHTML), "cardia, mean", false)
	}
}

func TestAVarianceHasTheCautionOfAMeanAboutGaps(t *testing.T) {
	for observed, want := range map[uint64]bool{3240: true, 3600: false} {
		for _, statistic := range []stat.Statistic{stat.Mean, stat.Variance} {
			in := steadyHeart(t, statistic, 1100, 2500, 50, observed) // the intervals give 55/min, and the beats under 50/min
			for _, named := range [][]string{{"p-1"}, nil} {
				in.Output.Named = named
				for _, text := range []string{printedAs(t, cli.Table, in.Output), document(t, in.WriteHTML)} {
					must.ContainsIf(t, strings.ToLower(oneLine(text)), GapsMayLowerRate, want)
				}
			}
		}
	}
}

func TestAnExportedRateHasTheCautionAboutGaps(t *testing.T) {
	for observed, want := range map[uint64]bool{3240: true, 3600: false} {
		in := steadyHeart(t, stat.Variance, 1100, 2500, 50, observed)
		must.ContainsIf(t, document(t, in.WriteCSV), GapsMayLowerRate, want)
		must.ContainsIf(t, bundleOf(t, in, ""), GapsMayLowerRate, want)
	}
}

func TestTheOnlyRecordedOfTheNamedPatientsGetsAdvice(t *testing.T) {
	for observed, want := range map[uint64]bool{3600: true, 7200: false} { // the latter includes a patient without an accepted beat
		in := steadyHeart(t, stat.Variance, 800, 1700, observed*75/60-1700, observed)
		in.setPatients("af", "late")
		for _, text := range []string{printedAs(t, cli.Table, in.Output), document(t, in.WriteHTML)} {
			must.ContainsIf(t, text, irregularAdvice, want)
		}
	}
}
