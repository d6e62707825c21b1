package report

import (
	"encoding/json"
	"strings"
	"testing"

	"statnet/stat"
	"statnet/test/must"
)

func TestAReportThatLacksDataIsPartial(t *testing.T) {
	cohort, trends := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR}), fourPatients(t)
	second := []MissingPart{{Patient: unpacked(trends.Output.Result)[1].Patient}}
	for name, tt := range map[string]struct {
		in      Input
		partial *Shortfall
		leftOut *LeftOut
		want    string
	}{
		"whole":                  {cohort, nil, nil, "final"},
		"missing time":           {cohort, &Shortfall{Title: "Partial result.", Missing: second}, nil, "partial"},
		"suppressed time":        {cohort, nil, &LeftOut{Percent: 90, Text: "One hour is suppressed."}, "partial"},
		"whole trends":           {trends, nil, nil, "final final final final"},
		"time of one patient":    {trends, &Shortfall{Missing: second}, nil, "final partial final final"},
		"more parts than listed": {trends, &Shortfall{Missing: second, Unlisted: 1}, nil, "partial partial partial partial"},
	} {
		t.Run(name, func(t *testing.T) {
			tt.in.Output.Partial, tt.in.Output.LeftOut = tt.partial, tt.leftOut
			text := bundleOf(t, tt.in, "")
			keep(t, "status-"+strings.ReplaceAll(name, " ", "-"), text)
			var bundle fhirBundle
			must.OK(t, json.Unmarshal([]byte(text), &bundle))
			var got []string
			status := map[string]string{}
			for _, e := range bundle.Entries {
				status[e.URL] = e.Resource.Status
			}
			for _, e := range bundle.Entries {
				if e.Resource.Type != "DiagnosticReport" {
					continue
				}
				got = append(got, e.Resource.Status)
				for _, observation := range e.Resource.Result {
					must.Equal(t, status[observation.Reference], map[string]string{"final": "final", "partial": "preliminary"}[e.Resource.Status])
				}
			}
			must.Equal(t, strings.Join(got, " "), tt.want)
		})
	}
}
