package querier

import (
	"path/filepath"
	"testing"
	"time"

	"statnet/roles/node"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestAFileEndsOnlyATrendThatAgrees(t *testing.T) {
	from := time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC)
	window := stat.Period{From: from, To: from.Add(time.Hour)}
	beating := stat.PatientTrend{Patient: "p", Gateway: "gw-1", FiveMinutes: []stat.FiveMinutes{{From: from.Add(10 * time.Minute), Beats: 300}}}
	empty := func(gateway, why string) stat.PatientTrend {
		return stat.PatientTrend{Patient: "p", Gateway: gateway, Missing: why}
	}
	for name, tt := range map[string]struct {
		trend stat.PatientTrend
		end   time.Duration
		want  bool
	}{
		"it ends in the last epoch":        {beating, 12 * time.Minute, true},
		"a beat follows":                   {beating, 10 * time.Minute, false},
		"it lasts until the window's end":  {beating, time.Hour, false},
		"it has ended before the window":   {empty("gw-1", "no_data"), -time.Hour, true},
		"so have all of the gateway's":     {empty("gw-1", "declined_no_data"), 0, true},
		"its last minute has no heartbeat": {empty("gw-1", "no_data"), time.Minute, false},
		"the gateway is importing":         {empty("gw-1", "declined_importing"), -time.Hour, false},
		"she has moved to another gateway": {empty("gw-2", "no_data"), -time.Hour, false},
		"she has no file":                  {stat.PatientTrend{Patient: "live", Gateway: "gw-1", Missing: "no_data"}, -time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			markFileEnd(&tt.trend, node.FileEnds{"p": {Gateway: "gw-1", End: from.Add(tt.end)}}, window)
			must.Equal(t, tt.trend.AfterFile != nil, tt.want)
		})
	}
}

func TestAQuerierReadsTheEndsOfFiles(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	must.OK(t, node.FileEnds{"p-0004": {Gateway: "gw-2", End: q.Now().Add(-2 * time.Hour)}}.Write(q.Dir))
	a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0004"))
	must.OK(t, err)
	must.Contains(t, report.TrendsOf(a.Result)[1].Finding.Title, "The recording ended at")

	testkit.Write(t, filepath.Join(q.Dir, "file-ends.json"), "damaged")
	q.Ledger = m.Follower(t)
	a, err = q.Fetch(t.Context(), theQuery(t, q), Request{})
	must.OK(t, err)
	must.Contains(t, report.TrendsOf(a.Result)[1].Finding.Title, "Check the patient first")
}
