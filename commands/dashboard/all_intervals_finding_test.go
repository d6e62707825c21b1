package dashboard

import (
	"testing"

	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/test/must"
)

func TestAFindingWithAllIntervalsKeepsTheHeartRate(t *testing.T) {
	page := &report.Page{Finding: &report.Finding{Title: "Fast", Look: true}}
	for _, name := range []string{"RR variance", "Variance of all intervals", "RMSSD of all intervals", "Mean heart rate"} {
		page.Figures = append(page.Figures, report.Figure{Name: name, Value: "1"})
	}
	e := entry{StoredQuery: storedVariance("v1 rr all=1"), Shown: &outcome.Stored{Page: page}}
	must.Equal(t, e.Detail(), "Variance of all intervals: 1; Variance without irregular beats: 1; RMSSD of all intervals: 1; Mean heart rate: 1")
}
