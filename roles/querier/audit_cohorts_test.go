package querier

import (
	"regexp"
	"testing"

	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestTheAuditOfAnHonestTrendAfterItsCohortsChanged(t *testing.T) {
	level.SkipIfQuick(t)
	first := []config.Cohort{{ID: "treated", Patients: []string{"p-0001"}}}
	moved := []config.Cohort{{ID: "treated", Patients: []string{"p-0003"}}}
	grown := append([]config.Cohort{{ID: "later", Patients: []string{"p-0001", "p-0003"}}}, moved...)
	for name, tt := range map[string]struct {
		atQuery, atReceipt []config.Cohort
		isConfirmed        bool
	}{
		"no change":                    {first, first, true},
		"a move after the query":       {first, moved, true},
		"a new cohort after the query": {first, grown, true},
		"a cohort that was removed":    {first, nil, true},
		"a move before the query":      {moved, moved, false}, // the receipt lacks the policy of the window
	} {
		t.Run(name, func(t *testing.T) {
			m, q := newTrends(t, false)
			var ward *fsmtest.Ward
			setCohorts := func(cohorts []config.Cohort) {
				m.Change(func(*fsmtest.Ledger) {
					ward.Unruled = cohorts
					ward.Amend()
				})
			}
			m.Change(func(l *fsmtest.Ledger) { ward = queriertest.TreatAll(l) })
			setCohorts(first)
			setCohorts(tt.atQuery)
			a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0003"))
			must.OK(t, err)

			setCohorts(tt.atReceipt)
			stored, err := q.Find(shortID(a.Query.ID))
			must.OK(t, err)
			q.Ledger = m.Follower(t)
			again, err := q.Fetch(t.Context(), stored, Request{})
			must.OK(t, err)
			must.Equal(t, again.Report.Checkpoint.Size > a.Report.Checkpoint.Size, true)

			lines, err := signAndAudit(t, q, storedReceipt(t, again))
			must.OK(t, err)
			must.ContainsIf(t, lines, "result: course of rr", tt.isConfirmed)
		})
	}
}

// The policy of the frozen trend took p-0004 out of ward-a within the window, and its receipt shows that.
func TestATrendCannotHideAMembershipThatEndedInItsWindow(t *testing.T) {
	r := thaw(t, readFrozen(t), "course")
	cohorts := regexp.MustCompile(`(?s)("patient": "p-0004".*?),\s*"cohorts": \[[^\]]*\]`)
	verdict, err := r.auditWith(cohorts.ReplaceAll(r.Result, []byte("$1")))
	must.OK(t, err)
	must.Lacks(t, verdict, "ok  result")
	must.Contains(t, verdict, "other cohorts for p-0004 (ward-a),")
}
