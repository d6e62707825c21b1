package roster

import (
	"testing"

	"statnet/config"
	"statnet/test/level"
	"statnet/test/must"
)

func TestARuleWeakerThanTheResearchRulesIsWarnedOf(t *testing.T) {
	level.SkipIfQuick(t)
	const study = "querier: dr-a, statistics: [mean], cohorts: [ward-a], min_cohort: 12, purpose: research"
	const advice = ") is weaker than the research rules on cohort ward-a; for a researcher, grant with --purpose research --min-cohort 12 --grain 1h"
	ward := ids("ward-a")
	for name, tt := range map[string]struct {
		grant
		weak string
	}{
		"the defaults":       {grant{Cohorts: ward}, ""},
		"only the purpose":   {grant{Cohorts: ward, Purpose: clinical, MinCohort: 12, Grain: config.DefaultResearchGrain}, "purpose clinical, min_cohort 12, grain 1h"},
		"a lower min_cohort": {grant{Cohorts: ward, Purpose: research, MinCohort: 11}, "purpose research, min_cohort 11, grain 1h"},
		"the advice":         {grant{Cohorts: ward, Purpose: research, MinCohort: 12, Grain: config.DefaultResearchGrain}, ""},
		"another cohort":     {grant{Cohorts: ids("room-1")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPolicyLedger(t, study)
			tt.Querier = "dr-b"
			var want []string
			if tt.weak != "" {
				want = append(want, "! the rule of dr-b ("+tt.weak+advice)
			}
			wantLines(t, linesWith("! the rule", w.do(grantRights(tt.grant, false)).Changes), want...)
			later := w.do(admitPatient("p-0010", "gw-1", nil, nil)).Changes
			must.Equal(t, len(linesWith("! the rule", later)), 0)
		})
	}
}

func TestAFurtherDoctorOfAStudiedWardGetsNoWarning(t *testing.T) {
	w := newPolicyLedger(t, "querier: dr-a, statistics: [mean], cohorts: [ward-a], min_cohort: 12, purpose: research",
		"querier: dr-a, statistics: [variance], cohorts: [ward-a]")
	changes := w.do(grantRights(grant{Querier: "dr-b", Cohorts: ids("ward-a"), Purpose: clinical}, false)).Changes
	wantLines(t, linesWith("! the rule", changes))
}

func TestAWeakerResearcherBesideADoctorIsWarnedOf(t *testing.T) {
	w := newPolicyLedger(t, "querier: dr-a, statistics: [mean], cohorts: [ward-a], min_cohort: 12, purpose: research",
		"querier: dr-a, statistics: [variance], cohorts: [ward-a]")
	weaker := grant{Querier: "dr-b", Cohorts: ids("ward-a"), Purpose: research, MinCohort: 11}
	must.Equal(t, len(linesWith("! the rule", w.do(grantRights(weaker, false)).Changes)), 1)
}
