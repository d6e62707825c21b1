package dashboard

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/querier"
	"statnet/roles/querier/explain"
	"statnet/stat"
	"statnet/test/must"
)

// TestForm checks that the form offers what the policy allows, and parses its fields like flags.
func TestForm(t *testing.T) {
	c := &config.Cluster{Cohorts: []config.Cohort{{ID: "ward-a", Patients: []string{"p-1", "p-2", "p-3"}}}, Policy: []config.Rule{
		{Querier: "dr-a", Statistics: []string{"mean", "arrhythmia"}, Signals: []string{"rr"}, Cohorts: []string{"ward-a"}, MinCohort: 3, Purpose: "clinical"},
		{Querier: "dr-b", Statistics: []string{"series"}, Signals: []string{"rr"}, Patients: []string{"p-1", "p-10", "p-2"}},
	}}
	f := formOf(c, "dr-a", noObstacles)
	f.selectChoices(nil)
	if len(f.Cohorts) != 1 || f.Cohorts[0].Title != "Ward-a together" || len(f.Patients) != 0 || len(f.What) != 3 || f.What[1].Value != "mean" || f.Fewest != 3 || f.Purpose != "For treatment" {
		t.Errorf("dr-a is offered %+v", f)
	}
	if !f.What[0].Checked || f.What[1].Checked || !strings.Contains(f.sentenceCSS(), "form:has(#what1:checked) .what1") {
		t.Errorf("marked %+v, spelled by %s", f.What, f.sentenceCSS())
	}
	if f := formOf(c, "dr-b", noObstacles); f.Patients[1].Title != "p-2" || f.Patients[2].Title != "p-10" {
		t.Errorf("dr-b is offered patients out of order: %+v", f.Patients)
	}
	if f := formOf(c, "dr-c", noObstacles); len(f.What) != 0 {
		t.Errorf("a stranger is offered %+v", f)
	}
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	typed := func(from, to string) url.Values {
		return url.Values{"whom": {"patient p-2"}, "window": {"other"}, "what": {"mean"}, "from": {from}, "to": {to}}
	}
	for _, tt := range []struct {
		from, to string
		length   time.Duration
		wrong    string
	}{
		{"2 Hours", "", 2 * time.Hour, ""},
		{"2026-12-22T06:00:00Z", "now", 6 * time.Hour, ""},
		{"3 days", "1 day", 48 * time.Hour, ""},
		{"yesterday 8:00", "yesterday 20:00", 12 * time.Hour, ""},
		{"", "", 0, "The period is missing"},
		{"soon", "", 0, "from soon: must be a time or how long ago, e.g. yesterday 8:00"},
		{"2 h", "then", 0, "to then: must be a time or how long ago, e.g. yesterday 8:00"},
		{"1 h", "2 h", 0, "from 1 h: must be before to 2 h, e.g. from 2h to 1h"},
	} {
		ask, err := typedForm(typed(tt.from, tt.to)).Ask(now)
		if tt.wrong != "" {
			if err == nil || !strings.HasPrefix(explain.Page(err).What, tt.wrong) {
				t.Errorf("from %q to %q: %v, want %q", tt.from, tt.to, err, tt.wrong)
			}
			continue
		}
		if err != nil || ask.To.Sub(ask.From) != tt.length || len(ask.Patients) != 1 {
			t.Errorf("from %q to %q: %+v, %v", tt.from, tt.to, ask, err)
		}
	}
}

// TestCare checks that a querier who could mount a differencing attack with named patients is warned.
func TestCare(t *testing.T) {
	ward := []string{"p-1", "p-2", "p-3", "p-4", "p-5"}
	for named, want := range map[int]bool{0: false, 1: true, 2: true, 5: false} {
		c := &config.Cluster{Cohorts: []config.Cohort{{ID: "ward-a", Patients: ward}}, Policy: []config.Rule{
			{Querier: "dr-a", Statistics: []string{"mean"}, Cohorts: []string{"ward-a"}, Patients: ward[:named], MinCohort: 3}}}
		if got := formOf(c, "dr-a", noObstacles).Care; (got != "") != want {
			t.Errorf("who may name %d of 5 reads %q", named, got)
		}
	}
}

func TestATypedPeriodIncludesItsLastMinutes(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 11, 0, 0, time.UTC)
	const patient, caveat = "patient p-1", ", without the time after 12:05"
	for name, tt := range map[string]struct{ whom, what, from, to, want string }{
		"both ends":            {patient, "course", "12-22 08:01", "12-22 08:09", "12-22 08:00 to 12-22 08:10"},
		"whole epochs":         {patient, "course", "12-22 08:00", "12-22 08:10", "12-22 08:00 to 12-22 08:10"},
		"within an epoch":      {patient, "course", "12-22 08:01", "12-22 08:03", "12-22 08:00 to 12-22 08:05"},
		"seven days":           {patient, "course", "12-15 08:09", "12-22 08:09", "12-15 08:10 to 12-22 08:10"},
		"seven days until now": {patient, "course", "12-15 12:11", "12-22 12:11", "12-15 12:10 to 12-22 12:05" + caveat},
		"too long":             {patient, "course", "12-14 08:09", "12-22 08:09", "12-14 08:09 to 12-22 08:09"},
		"the present":          {patient, "course", "12-22 12:01", "12-22 12:09", "12-22 12:00 to 12-22 12:05" + caveat},
		"too recent":           {patient, "course", "12-22 12:06", "12-22 12:09", "12-22 12:06 to 12-22 12:09"},
		"89 days back":         {patient, "course", "09-24 12:12", "09-24 14:09", "09-24 12:10 to 09-24 14:10"},
		"90 days back":         {patient, "course", "09-23 12:12", "09-23 14:09", "09-23 12:12 to 09-23 14:10"},
		"a patient's sums":     {patient, "arrhythmia", "12-14 08:09", "12-22 08:09", "12-14 08:09 to 12-22 08:09"},
		"a profile":            {patient, "profile", "12-22 06:01", "12-22 08:09", "12-22 06:01 to 12-22 08:09"},
		"a cohort":             {"cohort all", "arrhythmia", "12-22 06:01", "12-22 08:09", "12-22 06:01 to 12-22 08:09"},
	} {
		t.Run(name, func(t *testing.T) {
			values := url.Values{"whom": {tt.whom}, "what": {tt.what}, "window": {"other"},
				"from": {"2026-" + tt.from + ":00Z"}, "to": {"2026-" + tt.to + ":00Z"}}
			typed, err := typedForm(values).Ask(now)
			must.OK(t, err)
			got, said := coverPeriod(typed, now)
			const layout = "01-02 15:04"
			must.Equal(t, got.From.UTC().Format(layout)+" to "+got.To.UTC().Format(layout)+said, tt.want)
		})
	}
}

func noObstacles(querier.Request, config.Rule) querier.Obstacles { return querier.Obstacles{} }

// formFor returns the form of a querier who has one rule about a cohort of three.
func formFor(grain config.Duration, statistics ...string) form {
	rule := config.Rule{Querier: "dr-a", Statistics: statistics, Signals: []string{"rr", "hr"}, Cohorts: []string{"all"}, Grain: grain}
	return formOf(&config.Cluster{Cohorts: []config.Cohort{{ID: "all", Patients: []string{"p-1", "p-2", "p-3"}}}, Policy: []config.Rule{rule}}, "dr-a", noObstacles)
}

func TestTheFormNamesTheVariance(t *testing.T) {
	all := formFor(config.DefaultGrain, "mean", "variance", "summary", "arrhythmia", "profile", "course").What
	must.Equal(t, len(all), len(commonStatistics))
	must.Contains(t, all[0].Text, "RR variance")
	must.Equal(t, all[1].Title, "RR variance")
	must.Equal(t, hasChoice(formFor(config.DefaultGrain, "arrhythmia", "mean").What, "variance"), false)
}

func TestTheFormOffersWholeDaysToAQuerierWhoGetsNoOthers(t *testing.T) {
	f := formFor(config.Duration(24*time.Hour), "variance", "profile")
	must.Equal(t, []string{f.Times[0].Title, f.Times[1].Title}, []string{"Last whole day", "Last 3 whole days"})
	must.Equal(t, hasChoice(f.What, "profile"), false)
	f = formFor(config.DefaultGrain, "variance", "profile")
	must.Equal(t, []string{f.Times[0].Title, f.Times[1].Title}, []string{"Last hour", "Last 24 hours"})
	must.Equal(t, hasChoice(f.What, "profile"), true)
}

func TestResearchIsOfferedWhatTheGatewaysSourcesAllow(t *testing.T) {
	rule := config.Rule{Querier: "res", Statistics: []string{"variance", "profile"}, Signals: []string{"rr"}, Cohorts: []string{"af"}, Purpose: "research"}
	for isLive, want := range map[bool]string{false: "whole", true: "24h"} {
		f := formOf(&config.Cluster{Cohorts: []config.Cohort{{ID: "af"}}, Policy: []config.Rule{rule}}, "res", func(ask querier.Request, _ config.Rule) querier.Obstacles {
			return querier.Obstacles{IsLive: isLive, DividesFiles: !isLive && ask.Spec.Statistic == stat.Profile}
		})
		f.selectChoices(nil)
		must.Equal(t, []bool{hasChoice(f.Times, "whole"), hasChoice(f.What, "profile")}, []bool{!isLive, isLive})
		must.Equal(t, f.Times[slices.IndexFunc(f.Times, func(c choice) bool { return c.Checked })].Value, want)
	}
}
