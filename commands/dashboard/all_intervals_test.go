package dashboard

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/roles/querier/report"
	"statnet/test/must"
)

func storedVariance(params string) querier.StoredQuery {
	return querier.StoredQuery{Record: &record.Query{Statistic: "variance", Params: []byte(params)}}
}

// A weekly reminder from before the upgrade must still see its repetitions.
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
	must.Equal(t, e.Answer(), "Variance of all intervals: 1")
	must.Equal(t, e.Detail(), "Variance without irregular beats: 1; RMSSD of all intervals: 1; Mean heart rate: 1; Irregular or disturbed: 1")
}

func TestVariancesAreComparedWithTheirLike(t *testing.T) {
	day := time.Date(2026, 12, 21, 9, 0, 0, 0, time.UTC)
	stored := func(daysAgo int, accepted, all string) entry {
		e := at(day.AddDate(0, 0, -daysAgo), "", "p", "", false)
		e.Shown.Page.Figures = []report.Figure{{Name: "RR variance", Value: accepted, Unit: "ms², 2 h"}}
		if all != "" {
			e.Shown.Page.Figures = append(e.Shown.Page.Figures, report.Figure{Name: "Variance of all intervals", Value: all, Unit: "ms²"})
		}
		return e
	}
	for want, before := range map[string]entry{
		"Variance of all intervals up from 500 to 900 ms²; Variance without irregular beats down from 400 to 300 ms²": stored(1, "400", "500"),
		"Variance without irregular beats down from 400 to 300 ms²; not compared: Variance of all intervals":          stored(1, "400", ""),
	} {
		got, _ := describeChange(before, stored(0, "300", "900"))
		must.Equal(t, got, want)
	}
}
