package dashboard

import (
	"testing"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/test/must"
)

func storedVariance(params string) querier.StoredQuery {
	return querier.StoredQuery{Record: &record.Query{Statistic: "variance", Params: []byte(params)}}
}

// A weekly variance must still be compared with those from before the upgrade.
func TestAVarianceWithAllIntervalsRepeatsOneWithout(t *testing.T) {
	must.Equal(t, comparedParams(storedVariance("v1 rr all=1")), comparedParams(storedVariance("v1 rr")))
	must.Equal(t, string(comparedParams(storedVariance("v1 hr"))), "v1 hr")
}

func TestTheListHasAllIntervalsAndTheIrregularBeats(t *testing.T) {
	page := &report.Page{}
	for _, name := range []string{"RR variance", "Variance of all intervals", "RMSSD of all intervals", "Mean heart rate", "Irregular or disturbed"} {
		page.Figures = append(page.Figures, report.Figure{Name: name, Value: "1"})
	}
	e := entry{StoredQuery: storedVariance("v1 rr all=1"), Shown: &outcome.Stored{Page: page}}
	must.Equal(t, e.Answer(), "RR variance: 1")
	must.Equal(t, e.Detail(), "Variance of all intervals: 1; RMSSD of all intervals: 1; Mean heart rate: 1; Irregular or disturbed: 1")
}
