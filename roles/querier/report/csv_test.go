package report

import (
	"encoding/csv"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// TestCSVKeepsItsRowNames pins the names by which programs find values in a report's CSV.
func TestCSVKeepsItsRowNames(t *testing.T) {
	for label, want := range map[string]string{
		"mean": "Mean RR interval", "heart_rate": "Mean heart rate", "variance": "RR variance", "sdnn": "SDNN", "stddev": "SDNN",
		"rmssd": "RMSSD", "pnn50": "pNN50", "cv": "Coefficient of variation", "min": "Shortest interval", "max": "Longest interval",
		"quartile1": "Lower quartile of intervals", "median": "Median interval", "quartile3": "Upper quartile of intervals", "quantile": "Quantile",
		"rejected_share": "Share of beats rejected", "count": "Beats accepted", "sum": "Sum of intervals", "pooled_stddev": "Pooled SD of RR intervals",
		"irregular_burden": "Irregular rhythm", "analysable_seconds": "Rhythm analysable", "pauses_over_3s": "Pauses over 3 s",
		"fast_share": "Time over 100 /min", "slow_share": "Time under 50 /min", "instantaneous_mean": "Mean of single rates",
		"instantaneous_variance": "Variance of single rates", "instantaneous_stddev": "Deviation of single rates",
	} {
		must.Equal(t, csvNames.Replace(displayNames[label]), want)
	}
}

func TestATrendsFirstLineHasThePatientsFigures(t *testing.T) {
	// The intervals are 700 and 800 ms in one epoch, and 840 and 860 ms in the next.
	c := stat.TrendOf("p-1", "gw-1", []stat.Epoch{
		{Number: 1, OBS: 300, N: 2, S1: 1500, S2: 1_130_000, M: 1, D2: 10_000, NN50: 1},
		{Number: 2, OBS: 300, N: 2, S1: 1700, S2: 1_445_200, M: 2, D2: 2000, REJ: 1},
	})
	c.Cohorts = []string{"all", "treated"}
	in := emptyInput()
	in.setTrends(t, []stat.PatientTrend{c,
		stat.TrendOf("p-2", "gw-1", []stat.Epoch{{Number: 1, OBS: 300, REJ: 9}}),
		{Patient: "p-3", Missing: "no_data", Cohorts: []string{"all"}}})
	lines, err := csv.NewReader(strings.NewReader(document(t, in.WriteCSV))).ReadAll()
	must.OK(t, err)
	const released = 21
	var got []string
	for _, line := range lines {
		got = append(got, strings.Join(line[released:], ","))
	}
	must.Equal(t, got, []string{
		"cohorts,rr_accepted,rr_rejected,rr_mean,rr_variance,rr_sdnn,rr_rmssd,rr_pnn50",
		"all treated,4,1,800,5066.666667,71.180522,63.245553,0.333333",
		",,,,,,,",
		",0,9,,,,,",
		"all,,,,,,,",
	})
	must.Contains(t, printedAs(t, cli.JSON, in.Output), `"rr_mean": 800`, `"rr_sdnn": 71.180522`, `"rr_rmssd": 63.245553`, `"rr_pnn50": 0.333333`)
}

func TestASeriesHasTheMeanAndDeviationOfEachHour(t *testing.T) {
	for _, tt := range []struct {
		signal                    stat.Signal
		mean, deviation           stat.Decimal
		unit, table, exact, sheet string
	}{
		{stat.RR, "800.25", "21.4", "ms", "● mean RR 800 ms, SD 21 ms\n",
			"\"Mean RR interval, Wed 10:10\",800.25 ms\n\"SD of RR intervals, Wed 10:10\",21.4 ms\n", "\"SD of RR intervals, Wed 10:10\",21,ms,"},
		{stat.HR, "75", "2.2", "1/min", "● SD 2/min\n",
			"\"SD of heart rates, Wed 10:10\",2.2 1/min\n", "\"SD of heart rates, Wed 10:10\",2,/min,"},
	} {
		in := emptyInput()
		from := in.Output.Window.From.Unix()
		hours := []stat.SeriesPoint{{From: from, HeartRate: stat.Quantity{Value: "75"},
			Mean: stat.Quantity{Value: tt.mean, Unit: tt.unit}, StdDev: stat.Quantity{Value: tt.deviation, Unit: tt.unit}}, {From: from + 3000}}
		in.setResult(stat.Result{Statistic: stat.Series, Signal: tt.signal, Value: stat.Value{Object: hours},
			Beats: stat.Cell{Count: 800}, RejectedBeats: stat.Cell{Count: 200}})
		must.Contains(t, printedAs(t, cli.Table, in.Output), tt.table, "without 20 % of the beats")
		must.Contains(t, document(t, in.WriteCSV), tt.sheet+"without 20 % of the beats of the window\n")
		exact := printedAs(t, cli.CSV, in.Output)
		must.Contains(t, exact, "eligible patients,6\n"+tt.exact) // after the released rows
		must.Equal(t, strings.Contains(exact, "Wed 11:00"), false)
	}
}
