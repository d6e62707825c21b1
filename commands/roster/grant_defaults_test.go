package roster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// clusterWith returns a cluster with the cohorts of12, of10, of9 and of2, which begin with p-1, the cohort gone,
// whose gateway is removed, and the given rules.
func clusterWith(t *testing.T, rules ...string) *config.Cluster {
	t.Helper()
	c := *fsmtest.ClusterOf(t, fsmtest.Options{})
	all := ids("p-1 p-2 p-3 p-4 p-5 p-6 p-7 p-8 p-9 p-10 p-11 p-12")
	c.Gateways = []config.Gateway{{ID: "gw-1", Patients: all}, {ID: "gw-2", Patients: ids("p-13"), Removed: true}}
	c.Cohorts = []config.Cohort{{ID: "gone", Patients: ids("p-13")}}
	for _, n := range []int{12, 10, 9, 2} {
		c.Cohorts = append(c.Cohorts, config.Cohort{ID: fmt.Sprint("of", n), Patients: all[:n]})
	}
	d, err := config.ParseDocument("policy.yaml", []byte("version: 1\npolicy: ["+strings.Join(rules, ", ")+"]"))
	must.OK(t, err)
	c.Policy = d.Policy
	return &c
}

func TestTheDefaultsOfAGrant(t *testing.T) {
	const (
		study   = "{querier: dr-a, statistics: [patients], signals: [rr], cohorts: [of12], min_cohort: 11, purpose: research, grain: 2h, max_repeats: 4, budget: 50}"
		stern   = "{querier: dr-a, statistics: [patients], signals: [hr], cohorts: [of12], min_cohort: 12, purpose: research, budget: 20}"
		ownWeak = "{querier: dr-b, statistics: [mean], signals: [rr], cohorts: [of9], min_cohort: 3, purpose: clinical, budget: 70}"
		ownDays = "{querier: dr-b, statistics: [mean], signals: [rr], cohorts: [of9], min_cohort: 9, purpose: clinical, grain: 1d, budget: 70}"
		treats  = "{querier: dr-b, statistics: [mean], signals: [rr], patients: [p-12], min_cohort: 4, purpose: clinical}"
		weak    = "clinical mean rr of9 0 named: 3 5m 32 70"
		days    = "clinical mean rr of9 0 named: 9 1d 32 70"
		named   = "clinical mean rr  1 named: 4 5m 32 1000"
	)
	mean := func(g grant) grant {
		g.Statistics, g.Signals = ids("mean"), ids("rr")
		return g
	}
	for name, tt := range map[string]struct {
		policy []string
		grant
		byName bool
		want   []string // the rules of dr-b; the limits are min_cohort, grain, max_repeats and budget
	}{
		"each cohort gets ten patients or all of its own": {nil, mean(grant{Cohorts: ids("of12 of9 of10")}), false,
			[]string{"clinical mean rr of12,of10 0 named: 10 1d 32 1000", "clinical mean rr of9 0 named: 9 1d 32 1000"}},
		"two patients are too few":    {nil, mean(grant{Cohorts: ids("of2")}), false, []string{"clinical mean rr of2 0 named: 3 1d 32 1000"}},
		"an empty cohort gets ten":    {nil, mean(grant{Cohorts: ids("gone")}), false, []string{"clinical mean rr gone 0 named: 10 1d 32 1000"}},
		"research never gets fewer":   {nil, mean(grant{Cohorts: ids("of9"), Purpose: research}), false, []string{"research mean rr of9 0 named: 10 1d 32 1000"}},
		"flags prevail":               {nil, mean(grant{Cohorts: ids("of9"), MinCohort: 2, Grain: config.Duration(time.Hour)}), false, []string{"clinical mean rr of9 0 named: 2 1h 32 1000"}},
		"a doctor keeps every window": {nil, mean(grant{Cohorts: ids("of9")}), true, []string{"clinical mean rr of9 9 named: 3 5m 32 1000"}},
		"a doctor of another cohort does not": {[]string{treats}, mean(grant{Cohorts: ids("of12 of9")}), false,
			[]string{"clinical mean rr of12 1 named: 4 5m 32 1000", "clinical mean rr of9 0 named: 9 1d 32 1000"}},
		"an extended rule keeps its limits": {[]string{ownWeak}, grant{Cohorts: ids("of9"), Statistics: ids("count"), Signals: ids("rr")}, false,
			[]string{"clinical mean,count rr of9 0 named: 3 5m 32 70"}},
		"a new cohort does not get weak limits": {[]string{ownWeak}, mean(grant{Cohorts: ids("of9 of12")}), false,
			[]string{weak, "clinical mean rr of12 0 named: 10 1d 32 70"}},
		"a later patient gets every window": {[]string{ownDays}, mean(grant{Patients: ids("p-1")}), false,
			[]string{days, "clinical mean rr  1 named: 3 5m 32 70"}},
		"one patient does not open her cohort": {[]string{ownDays}, mean(grant{Cohorts: ids("of9"), Patients: ids("p-1")}), false,
			[]string{days, "clinical mean rr  1 named: 3 5m 32 70"}},
		"all of its patients do": {[]string{ownDays}, mean(grant{Cohorts: ids("of9")}), true, []string{"clinical mean rr of9 9 named: 3 5m 32 70"}},

		"a second researcher gets the study's rule": {[]string{study}, grant{Cohorts: ids("of12")}, false, []string{"research patients rr of12 0 named: 11 2h 4 50"}},
		"and its strictest limits":                  {[]string{study, stern}, grant{Cohorts: ids("of12")}, false, []string{"research patients rr of12 0 named: 12 2h 4 20"}},
		"unless a flag says otherwise":              {[]string{study}, grant{Cohorts: ids("of12"), MinCohort: 10}, false, []string{"research patients rr of12 0 named: 10 2h 4 50"}},
		"also if she treats one of its patients": {[]string{study, treats}, grant{Cohorts: ids("of12")}, false,
			[]string{named, "research patients rr of12 0 named: 11 2h 4 50"}},
		"its doctor does not": {[]string{study}, mean(grant{Cohorts: ids("of12")}), true, []string{"clinical mean rr of12 12 named: 3 5m 32 1000"}},
		"a researcher stays one in another cohort": {[]string{strings.Replace(study, "dr-a", "dr-b", 1)}, grant{Cohorts: ids("of10"), Statistics: ids("patients")}, false,
			[]string{"research patients rr of12 0 named: 11 2h 4 50", "research patients rr of10 0 named: 11 1d 4 50"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterWith(t, tt.policy...)
			others := c.Rules("dr-a")
			tt.Querier = "dr-b"
			for range 2 { // the repetition changes nothing
				must.OK(t, grantRights(tt.grant, tt.byName).edit(nil, c, time.Time{}))
				var got []string
				for _, r := range c.Rules("dr-b") {
					got = append(got, fmt.Sprintf("%s %s %s %s %d named: %d %s %d %d", r.Purpose, strings.Join(r.Statistics, ","), strings.Join(r.Signals, ","),
						strings.Join(r.Cohorts, ","), len(r.Patients), r.MinCohort, r.Grain, r.MaxRepeats, r.Budget))
				}
				wantLines(t, got, tt.want...)
			}
			must.Equal(t, c.Rules("dr-a"), others)
		})
	}
}

func TestNoDefaultCarriesTheStatisticPatientsToAnotherCohort(t *testing.T) {
	c := clusterWith(t, "{querier: dr-b, statistics: [patients], signals: [rr], cohorts: [of12], min_cohort: 10, purpose: research}")
	rules := grant{Querier: "dr-b", Cohorts: ids("gone")}.rules(c)
	must.Equal(t, rules[0].Statistics, config.Statistics())
	must.Lacks(t, strings.Join(rules[0].Statistics, " "), config.PerPatient)
}

func TestADoctorWithWholeDaysGetsEveryWindowOfHerFirstPatient(t *testing.T) {
	w := newPolicyLedger(t, treating)
	w.do(grantRights(grant{Querier: "dr-b", Cohorts: ids("ward-a")}, false))
	before := w.State.Cluster().Rules("dr-b")[0]
	w.do(admitPatient("p-0010", "gw-1", nil, ids("dr-b")))
	rules := w.State.Cluster().Rules("dr-b")
	must.Equal(t, len(rules), 2)
	must.Equal(t, rules[0], before)
	must.Equal(t, rules[1].Patients, ids("p-0010"))
	must.Equal(t, rules[1].Grain, config.DefaultGrain)
}
