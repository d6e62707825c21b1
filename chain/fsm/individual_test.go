package fsm_test

import (
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

const (
	firstFive = "p-0001, p-0002, p-0003, p-0004, p-0005"
	allSix    = firstFive + ", p-0006"
)

// grantByName logs a policy under which dr-a may query ward-a, which has the given patients, and
// has the given further rules. more is appended to the document.
func grantByName(l *fsmtest.Ledger, ward, more string, rules ...string) {
	l.T.Helper()
	all := []string{"{querier: dr-a, statistics: [mean, series], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}"}
	for _, r := range rules {
		if !strings.Contains(r, "signals") {
			r += ", signals: [rr]"
		}
		all = append(all, "{querier: dr-a, min_cohort: 3, purpose: clinical, "+r+"}")
	}
	l.Must("operator/op-1", l.Policy("version: 1\ncohorts: [{id: ward-a, patients: ["+ward+"]}]\npolicy: ["+strings.Join(all, ", ")+"]\n"+more))
	l.Cut(10)
}

// lastHours is a query about ward-a in the two full hours before now.
func lastHours(l *fsmtest.Ledger) *record.Query {
	q := l.QueryRecord()
	q.To = q.To / 7200 * 7200
	q.From, q.PolicyLeaf = q.To-7200, l.State.Policy().Leaf
	return q
}

func TestIndividualLevelNeedsEveryPatientByName(t *testing.T) {
	const mean, all = "statistics: [mean], ", "patients: [" + allSix + "]"
	profile := stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 0b11}
	for name, tt := range map[string]struct {
		rules   []string
		profile bool
		version int
		want    bool
	}{
		"all by one rule":      {rules: []string{mean + all}, want: true},
		"all by two rules":     {rules: []string{mean + "patients: [" + firstFive + "]", mean + "patients: [p-0006]"}, want: true},
		"all but one":          {rules: []string{mean + "patients: [" + firstFive + "]"}},
		"nobody":               {},
		"another statistic":    {rules: []string{"statistics: [variance], " + all}},
		"another signal":       {rules: []string{mean + all + ", signals: [hr]"}},
		"window on the grain":  {rules: []string{mean + all + ", grain: 2h"}, want: true},
		"window off the grain": {rules: []string{mean + all + ", grain: 24h"}},
		"cells on the grain":   {rules: []string{"statistics: [series], grain: 1h, " + all}, profile: true, want: true},
		"cells off the grain":  {rules: []string{"statistics: [series], grain: 2h, " + all}, profile: true},
		"rules 5":              {rules: []string{mean + all}, version: 5},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Protocol: tt.version})
			grantByName(l, allSix, "", tt.rules...)
			q := lastHours(l)
			if tt.profile {
				q.Statistic, q.Params = string(stat.Profile), profile.Params()
			}
			id, _ := l.Run(q)
			if got := l.Query(id).Individual; got != tt.want {
				t.Errorf("individual-level: got %t, want %t", got, tt.want)
			}
			if inHistory := len(l.Restored().ReleasedQueries(0)) == 1; inHistory == tt.want {
				t.Errorf("in the release history: got %t, want %t", inHistory, !tt.want)
			}
		})
	}
}

// TestIndividualLevelFollowsThePolicy checks that results from before and after the right stay in
// the release history, and that the naming rule's limits apply meanwhile.
func TestIndividualLevelFollowsThePolicy(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	grantByName(l, allSix, "")
	before, _ := l.Run(lastHours(l))
	grantByName(l, allSix, "", "statistics: [mean], max_repeats: 2, budget: 7, patients: ["+allSix+"]")
	during, _ := l.Run(lastHours(l))
	if plan, err := l.Query(during).PlanFor(l.Cluster); err != nil || plan.Budget != 7 || plan.MaxRepeats != 2 {
		t.Errorf("limits: got %+v, %v; want a budget of 7 and 2 repeats", plan, err)
	}
	grantByName(l, allSix, "")
	after, _ := l.Run(lastHours(l))
	if got := l.Restored().ReleasedQueries(0); len(got) != 2 || got[0].ID != before || got[1].ID != after {
		t.Errorf("the release history has %d results, want the first and the last", len(got))
	}
}

// TestTheTreatingDoctorStaysIndividualLevel checks that a patient who has left the ward, and whom the
// doctor may no longer name, is left out of her query instead of making it an audited one.
func TestTheTreatingDoctorStaysIndividualLevel(t *testing.T) {
	for name, gateways := range map[string]string{"discharged": "gateways: [{id: gw-3, server: s3, patients: [p-0005]}]\n", "moved to another ward": ""} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			grantByName(l, firstFive, gateways, "statistics: [mean], patients: ["+firstFive+"]")
			q := l.Query(l.Ask(lastHours(l)))
			if len(q.Patients) != 6 || len(q.Segments()) != 5 || !q.Individual {
				t.Errorf("%d patients, %d segments, individual-level: %t; want 6, 5, true", len(q.Patients), len(q.Segments()), q.Individual)
			}
		})
	}
}

// TestIndividualLevelBeforeStays checks that under protocol version 6 a patient who was in the window
// counts only as long as a gateway holds that patient.
func TestIndividualLevelBeforeStays(t *testing.T) {
	for name, discharged := range map[string]bool{"discharged": true, "moved to another ward": false} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Protocol: 6})
			gateways := ""
			if discharged {
				gateways = "gateways: [{id: gw-3, server: s3, patients: [p-0005]}]\n"
			}
			grantByName(l, firstFive, gateways, "statistics: [mean], patients: ["+firstFive+"]")
			q := l.Query(l.Ask(lastHours(l)))
			if len(q.Patients) != 6 || q.Individual != discharged {
				t.Errorf("%d patients, individual-level: %t; want 6, %t", len(q.Patients), q.Individual, discharged)
			}
		})
	}
}

// TestOldGapsMustBeOnTheHour checks that the ledger refuses gaps for which gateways keep no sums.
func TestOldGapsMustBeOnTheHour(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	window := lastHours(l).Window()
	l.Cut(100 * 24 * 3600_000)
	for offset, want := range map[uint64]fsm.Code{3600: "", 3300: fsm.PolicyRule} {
		q := l.QueryRecord()
		q.From, q.To = window.From, window.To
		q.Without = []record.Gap{{Patient: l.State.PatientsOf(q)[0], From: q.From + offset, To: q.To}}
		if _, err := l.Post("querier/dr-a", q); code(err) != want {
			t.Errorf("gap from second %d: got %v, want %q", offset, err, want)
		}
	}
}
