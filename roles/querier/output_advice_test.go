package querier

import (
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

func TestTrendsAreAdvisedOnlyIfTheyAreGranted(t *testing.T) {
	level.SkipIfQuick(t)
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
	level.SkipIfQuick(t)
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

func TestAPooledResultNamesTheQueryOfItsTrends(t *testing.T) {
	level.SkipIfQuick(t)
	const pooled = "{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [most], min_cohort: 10, purpose: research}"
	trends := func(patients string) string {
		return "{querier: dr-a, statistics: [course], signals: [rr], patients: [" + patients + "], min_cohort: 1, purpose: clinical}"
	}
	for name, tt := range map[string]struct{ rules, want []string }{
		"no trends":           {},
		"another patient":     {rules: []string{trends("p-0012")}},
		"only its patients":   {[]string{trends(patientIDs(11))}, []string{""}},
		"also other patients": {[]string{trends("p-0001, p-0012")}, []string{" --patient p-0001"}},
		"two rules":           {[]string{trends(patientIDs(10)), trends("p-0011")}, []string{" --patient " + strings.ReplaceAll(patientIDs(10), " ", ""), " --patient p-0011"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newResearch(t, fsmtest.Options{}, append(tt.rules, pooled)...)
			ask := r.request(stat.Mean, "most", 1)
			a := r.mustRun(t, ask)
			commands := func(from time.Time) (all []string) {
				for _, patients := range tt.want {
					all = append(all, "statnet query --stat trend"+patients+" --from "+from.UTC().Format(time.RFC3339)+" --to "+ask.To.UTC().Format(time.RFC3339))
				}
				return all
			}
			must.Equal(t, r.q.ReportInput(a).Output.TrendCommands, commands(ask.From))
			a.Window.From -= 30 * day
			must.Equal(t, r.q.trendCommands(a), commands(ask.To.Add(-7*24*time.Hour)))
			a.Window.To, a.Window.From = a.Window.To-200*day, a.Window.From-200*day // too old for a trend
			must.Equal(t, r.q.trendCommands(a), nil)
		})
	}
}

func TestOnlyAWindowOfAWholeStudyIsNotShown(t *testing.T) {
	level.SkipIfQuick(t)
	r := newResearch(t, fsmtest.Options{}, researchRule)
	ask := r.request(stat.Mean, "study", 1)
	must.Equal(t, r.q.output(r.mustRun(t, ask)).IsOfStudy, false)
	ask.From = r.q.Created.Add(-8 * 24 * time.Hour)
	a := r.mustRun(t, ask)
	must.Equal(t, r.q.output(a).IsOfStudy, true)
	a.Query.Record.Purpose = "clinical"
	must.Equal(t, r.q.isOfStudy(a.Query.Record), false)
}
