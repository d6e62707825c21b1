package dashboard

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/roles/querier/explain"
)

// TestForm checks that the form offers what the policy allows, and parses its fields like flags.
func TestForm(t *testing.T) {
	c := &config.Cluster{Cohorts: []config.Cohort{{ID: "ward-a", Patients: []string{"p-1", "p-2", "p-3"}}}, Policy: []config.Rule{
		{Querier: "dr-a", Statistics: []string{"mean", "arrhythmia"}, Cohorts: []string{"ward-a"}, MinCohort: 3, Purpose: "clinical"},
		{Querier: "dr-b", Statistics: []string{"series"}, Patients: []string{"p-1", "p-10", "p-2"}},
	}}
	f := formOf(c, "dr-a")
	f.selectChoices(nil)
	if len(f.Cohorts) != 1 || f.Cohorts[0].Title != "Ward-a together" || len(f.Patients) != 0 || len(f.What) != 2 || f.What[1].Value != "mean" || f.Fewest != 3 || f.Purpose != "For treatment" {
		t.Errorf("dr-a is offered %+v", f)
	}
	if !f.What[0].Checked || f.What[1].Checked || !strings.Contains(f.sentenceCSS(), "form:has(#what1:checked) .what1") {
		t.Errorf("marked %+v, spelled by %s", f.What, f.sentenceCSS())
	}
	if f := formOf(c, "dr-b"); f.Patients[1].Title != "p-2" || f.Patients[2].Title != "p-10" {
		t.Errorf("dr-b is offered patients out of order: %+v", f.Patients)
	}
	if f := formOf(c, "dr-c"); len(f.What) != 0 {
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
		{"", "", 0, "Period: required, or from and to, e.g. 24h"},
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
		if got := formOf(c, "dr-a").Care; (got != "") != want {
			t.Errorf("who may name %d of 5 reads %q", named, got)
		}
	}
}
