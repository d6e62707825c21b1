package grants

import (
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/test/must"
)

// ruleOf parses "querier purpose statistics cohorts patients". Lists have commas, and "-" is an empty one.
func ruleOf(text string) config.Rule {
	f := append(strings.Fields(text), "-")
	list := func(i int) []string {
		return strings.FieldsFunc(f[i], func(r rune) bool { return r == ',' || r == '-' })
	}
	return config.Rule{Querier: f[0], Purpose: f[1], Statistics: list(2), Cohorts: list(3), Patients: list(4), Signals: []string{"rr"}, Grain: config.DefaultGrain}
}

// studyOf returns a cluster with the disjoint cohorts x and y, and the cohort all of both.
func studyOf(rules ...string) *config.Cluster {
	c := &config.Cluster{Cohorts: []config.Cohort{
		{ID: "x", Patients: []string{"a", "b"}}, {ID: "y", Patients: []string{"c"}}, {ID: "all", Patients: []string{"a", "b", "c"}}}}
	for _, r := range rules {
		c.Policy = append(c.Policy, ruleOf(r))
	}
	return c
}

const countsX = "res research patients x"

// pooledSides returns the querier, cohort and statistics of the pooled grant of each added conflict.
func pooledSides(before, next *config.Cluster) string {
	var all []string
	for _, c := range AddedConflicts(before, next) {
		all = append(all, c.Pooled.Querier+" "+c.Pooled.Cohort+" "+strings.Join(c.Pooled.Statistics, ","))
	}
	return strings.Join(all, "; ")
}

func TestWhichGrantsConflict(t *testing.T) {
	for name, tt := range map[string]struct {
		rules []string
		want  string
	}{
		"the same rule":                  {[]string{"res research patients,mean x"}, "res x mean"},
		"the same querier":               {[]string{countsX, "res research variance all"}, "res all variance"},
		"another querier":                {[]string{countsX, "dr clinical mean,course all"}, "dr all mean"},
		"other patients":                 {[]string{countsX, "res research mean y"}, ""},
		"two grants of patients":         {[]string{countsX, "other research patients all"}, ""},
		"a clinical grant of patients":   {[]string{"dr clinical patients x a,b", "res research mean x"}, ""},
		"trends and ECG":                 {[]string{countsX, "dr clinical course,ecg all"}, ""},
		"named patients only":            {[]string{countsX, "dr clinical mean - a,b"}, ""},
		"the whole cohort by name":       {[]string{countsX, "dr clinical mean all a,b,c"}, ""},
		"by name in two other rules":     {[]string{countsX, "dr clinical mean all", "dr clinical mean - a", "dr clinical mean - b,c"}, ""},
		"only the shared ones by name":   {[]string{countsX, "dr clinical mean all a,b"}, "dr all mean"},
		"by name for one statistic":      {[]string{countsX, "dr clinical mean,variance x", "dr clinical mean - a,b"}, "dr x variance"},
		"by name for the wider one":      {[]string{countsX, "dr clinical burden x", "dr clinical arrhythmia - a,b"}, ""},
		"by name without the rhythm":     {[]string{countsX, "dr clinical summary,burden x", "dr clinical summary - a,b", "dr clinical burden - a,b"}, "dr x summary"},
		"by name for another querier":    {[]string{countsX, "dr clinical mean x", "other clinical mean x a,b"}, "dr x mean"},
		"a doctor's own pooled research": {[]string{countsX, "dr clinical mean x a,b", "dr research mean x"}, "dr x mean"},
	} {
		t.Run(name, func(t *testing.T) { must.Equal(t, pooledSides(nil, studyOf(tt.rules...)), tt.want) })
	}
}

func TestACoarserGrainByNameDoesNotExempt(t *testing.T) {
	c := studyOf(countsX, "dr clinical mean x", "dr clinical mean - a,b")
	c.Policy[2].Grain = config.Duration(time.Hour)
	must.Equal(t, pooledSides(nil, c), "dr x mean")
}

func TestRemovedMembersCauseNoConflict(t *testing.T) {
	c := studyOf(countsX, "dr clinical mean all a,b")
	c.Gateways = []config.Gateway{{ID: "gw", Patients: []string{"c"}, Removed: true}}
	must.Equal(t, pooledSides(nil, c), "")

	c = studyOf(countsX, "dr clinical mean all")
	c.Queriers = []config.Querier{{ID: "dr", Removed: true}}
	must.Equal(t, pooledSides(nil, c), "")
}

func TestOnlyAnAddedConflictCounts(t *testing.T) {
	const pools = "dr clinical mean,count x"
	before := studyOf(countsX, pools)
	must.Equal(t, pooledSides(before, studyOf("dr clinical mean y", "dr clinical count x", "dr clinical mean x", countsX)), "")
	must.Equal(t, pooledSides(before, studyOf(countsX, pools, "dr clinical variance x")), "dr x variance")
	must.Equal(t, pooledSides(before, studyOf(countsX, pools, "dr clinical mean all")), "dr all mean")
	must.Equal(t, pooledSides(before, studyOf(countsX, pools, "other research patients x")), "dr x mean,count")
}

func TestEachRuleHasOneEdit(t *testing.T) {
	c := studyOf("res research patients x,y", "dr clinical mean,variance x,y", "dr clinical mean - a,b", "dr clinical count y")
	e := Edits().Refuse(cli.Usage, "the file", AddedConflicts(nil, c))
	must.Equal(t, strings.Count(e.Detail, "grants patients on cohorts x, y"), 2)
	must.Equal(t, e.After[1:], []string{
		"  remove variance, mean from the statistics of rule 1 of dr, or the cohorts x, y from that rule, or the whole rule",
		"  remove count from the statistics of rule 3 of dr, or the cohort y from that rule, or the whole rule",
		"To have pooled results:",
		"  remove patients from the statistics of rule 1 of res, or the cohorts x, y from that rule, or the whole rule",
		"To have both, if the pooled results are for those who treat all these patients:",
		"  list every patient of cohorts x, y under patients in rule 1 of dr",
		"  list every patient of cohort y under patients in rule 3 of dr"})
}
