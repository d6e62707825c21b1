package querier

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestTrendsAreAdvisedOnlyIfTheyAreGranted(t *testing.T) {
	for name, tt := range map[string]struct {
		querier, statistic, patient string
		want                        bool
	}{
		"a patient of the result": {"dr-a", "course", "p-0001", true},
		"another patient":         {"dr-a", "course", "p-9999", false},
		"another statistic":       {"dr-a", "variance", "p-0001", false},
		"another querier":         {"dr-b", "course", "p-0001", false},
	} {
		t.Run(name, func(t *testing.T) {
			q, a := answered(t)
			cluster := *q.Cluster
			cluster.Policy = []config.Rule{{Querier: tt.querier, Statistics: []string{tt.statistic}, Signals: []string{"rr"}, Patients: []string{tt.patient}, Purpose: "clinical"}}
			q.Cluster = &cluster
			must.Equal(t, q.output(a).MayQueryTrends, tt.want)
		})
	}
}

func TestARejectedAnswerIsNotCalledDeclined(t *testing.T) {
	for code, want := range map[record.Code]string{
		record.CodeInvalid:                "because gw-3 answered with an invalid proof.",
		record.CodeMalformed:              "because the verifiers rejected the answer of gw-3.",
		record.DeclinedBudget.Exclusion(): "because gw-3 declined to answer or was excluded.",
	} {
		l := fsmtest.New(t, fsmtest.Options{})
		l.Keygen()
		query, _ := queriertest.RunQuery(l, "gateway/gw-1", "gateway/gw-2")
		query.Answers["gateway/gw-3"] = &fsm.Answer{Decision: fsm.Rejected, Reason: code, Record: &record.Answer{}}
		q, a := assessed(t, l, query)
		partial := q.output(a).Partial
		must.Contains(t, partial.Text, want)
		must.Equal(t, partial.Missing[0].Reason, string(fsm.GatewayExcluded))
		must.Equal(t, a.Incomplete, true)
	}
}
