package report

import (
	"testing"

	"statnet/test/must"
)

// TestCSVKeepsItsRowNames pins the names by which programs find values in a report's CSV.
func TestCSVKeepsItsRowNames(t *testing.T) {
	for label, want := range map[string]string{
		"mean": "Mean RR interval", "heart_rate": "Mean heart rate", "variance": "RR variance", "sdnn": "SDNN", "stddev": "SDNN",
		"rmssd": "RMSSD", "pnn50": "pNN50", "cv": "Coefficient of variation", "min": "Shortest interval", "max": "Longest interval",
		"quartile1": "Lower quartile of intervals", "median": "Median interval", "quartile3": "Upper quartile of intervals", "quantile": "Quantile",
		"rejected_share": "Beats rejected", "count": "Beats accepted", "sum": "Sum of intervals", "pooled_stddev": "Deviation of all beats",
		"irregular_burden": "Irregular rhythm", "analysable_seconds": "Rhythm analysable", "pauses_over_3s": "Pauses over 3 s",
		"fast_share": "Time over 100 /min", "slow_share": "Time under 50 /min", "instantaneous_mean": "Mean of single rates",
		"instantaneous_variance": "Variance of single rates", "instantaneous_stddev": "Deviation of single rates",
	} {
		must.Equal(t, csvNames.Replace(displayNames[label]), want)
	}
}
