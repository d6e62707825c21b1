package querier

import (
	"testing"

	"statnet/config"
	"statnet/roles/querier/report"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestATrendHasThePatientsCohortsOfItsWindow(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		w := queriertest.TreatAll(l)
		w.Unruled = []config.Cohort{{ID: "treated", Patients: []string{"p-0001"}}}
		w.Amend()
		w.Unruled[0].Patients = []string{"p-0003"} // after the window
		w.Amend()
	})
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0003"))
	must.OK(t, err)
	all := report.TrendsOf(a.Result)
	must.Equal(t, all[0].Unpack().Cohorts, []string{"ward-a", "treated"})
	must.Equal(t, all[1].Unpack().Cohorts, []string{"ward-a"})
}
