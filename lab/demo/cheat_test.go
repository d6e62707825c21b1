package demo

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// TestCheaterFitsThePlan checks that a cheat gets the four verifiers, partner
// or second patient that it needs, or is refused.
func TestCheaterFitsThePlan(t *testing.T) {
	recordings := func(p *Plan) { p.Spec.PatientsOf = [][]string{{"p-0001"}, {"p-0002"}} }
	for _, tt := range []struct {
		text      string
		change    func(*Plan)
		noProofs  bool
		verifiers int
		all       string // the cheater and its partner
		fail      string
	}{
		{text: "", verifiers: 3},
		{text: "gw-3=value", verifiers: 3, all: "gw-3=value"},
		{text: "v4=fork", verifiers: 4, all: "v4=fork"},
		{text: "v1=approve-all", verifiers: 4, all: "v1=approve-all gw-1=value"},
		{text: "gw-1=value", noProofs: true, fail: "needs proofs"},
		{text: "gw-4=value", fail: "WHO one of"},
		{text: "gw-3=value", change: recordings, fail: "WHO one of"},
		{text: "gw-1=value", change: recordings, verifiers: 3, all: "gw-1=value"},
		{text: "gw-1=value", change: func(p *Plan) { p.Spec.PatientsOf = [][]string{{"p-0001"}} }, fail: "needs at least two recordings"},
		{text: "gw-1=omit", change: recordings, fail: "needs a gateway with two patients"},
	} {
		plan := Synthetic(time.Hour, false, time.Unix(1_795_000_200, 0))
		if tt.change != nil {
			tt.change(&plan)
		}
		got, err := parseTrial(tt.text, &plan, !tt.noProofs)
		if tt.fail != "" {
			if cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.fail) {
				t.Errorf("%s: %v, want exit code 2 and %q", tt.text, err, tt.fail)
			}
			continue
		}
		var all []string
		if got != nil {
			for _, c := range got.cheaters() {
				all = append(all, c.String())
			}
		}
		if err != nil || plan.Spec.Verifiers != tt.verifiers || strings.Join(all, " ") != tt.all {
			t.Errorf("%s: %v, %v, %d verifiers; want %s, %d", tt.text, all, err, plan.Spec.Verifiers, tt.all, tt.verifiers)
		}
	}
}

// TestTheHonestRecordingsFormACohort checks that the policy allows a result without the cheater's patients.
func TestTheHonestRecordingsFormACohort(t *testing.T) {
	cluster := &config.Cluster{Queriers: []config.Querier{{ID: "dr-a"}}, Cohorts: []config.Cohort{{ID: "all", Patients: []string{"a", "b", "c", "d"}}}}
	for text, want := range map[string]int{"gw-1=value": 2, "v1=approve-all": 2, "gw-2=value": 3, "s2=share": 3} {
		plan := Synthetic(time.Hour, false, time.Unix(1_795_000_200, 0))
		plan.Spec.PatientsOf = [][]string{{"a", "d"}, {"b"}, {"c"}}
		_, err := parseTrial(text, &plan, true)
		must.OK(t, err)
		must.Equal(t, plan.Spec.Policy(cluster)[0].MinCohort, want)
	}
}

// TestCheatMustEndAsDocumented checks that a trial passes only if the cheater
// is caught, the exit code is that of docs/cheats.md and no wrong result is
// shown.
func TestCheatMustEndAsDocumented(t *testing.T) {
	kind := func(text string) *trial { return &trial{Cheat: cheatOf(t, text)} }
	closed := &fsm.Query{Phase: fsm.Closed}
	refused := func(silent ...string) findings { // gw-1 has nothing left to answer with
		gw := map[string]bool{"gateway/gw-1": true}
		return findings{blamed: gw, rejected: gw, query: &fsm.Query{Asked: append([]string{"gateway/gw-1"}, silent...),
			Answers: map[string]*fsm.Answer{"gateway/gw-1": {Decision: fsm.Rejected, Reason: record.ExcludedDeclined + record.Code(record.DeclinedNoData)}}}}
	}
	for _, tt := range []struct {
		name  string
		trial *trial
		found findings
		code  cli.Code
		wrong bool
		fail  string
	}{
		{"caught", kind("gw-1=value"), findings{blamed: map[string]bool{"gateway/gw-1": true}}, cli.Partial, false, ""},
		{"another one is blamed", kind("gw-1=value"), findings{blamed: map[string]bool{"gateway/gw-2": true}}, cli.Partial, false, "gw-1 was not caught"},
		{"another exit code", kind("gw-1=value"), findings{blamed: map[string]bool{"gateway/gw-1": true}}, cli.OK, false, "exit code 0, want 3"},
		{"a wrong answer", kind("gw-1=value"), findings{blamed: map[string]bool{"gateway/gw-1": true}}, cli.Partial, true, "shown a wrong result"},
		{"the refused epoch was the whole window", kind("gw-1=range"), refused(), cli.Partial, false, ""},
		{"and another gateway is missing, too", kind("gw-1=range"), refused("gateway/gw-2"), cli.Partial, false, "exit code 3, want 0"},
		{"left out in sight", kind("gw-1=omit"), findings{omitted: map[string]int{"gateway/gw-1": 1}}, cli.OK, false, ""},
		{"left out and nobody sees it", kind("gw-1=omit"), findings{blamed: map[string]bool{"gateway/gw-1": true}}, cli.OK, false, "was not caught"},
		{"a key was given up", kind("s2=rogue"), findings{keygenAborted: true}, kind("s2=rogue").Kind.Code, false, ""},
		{"for another cheat that says nothing", kind("s1=drop"), findings{keygenAborted: true}, cli.VerificationFailed, false, "was not caught"},
		{"the query never reached the ledger", kind("s1=early"), findings{}, kind("s1=early").Kind.Code, false, "was not caught"},
		{"refused early, but nothing was summed", kind("s1=early"), findings{query: closed}, kind("s1=early").Kind.Code, false, "was not caught"},
	} {
		err := tt.trial.checkOutcome(&tt.found, tt.code, comparison{wrong: tt.wrong})
		if (err != nil) != (tt.fail != "") || err != nil && !strings.Contains(err.Error(), tt.fail) {
			t.Errorf("%s: %v, want %q", tt.name, err, tt.fail)
		}
	}
}

// TestAnswerBesideTheStores finds one field that differs.
func TestAnswerBesideTheStores(t *testing.T) {
	want := stat.Result{Statistic: stat.Mean, Signal: stat.RR, Unit: "ms"}
	text, err := json.Marshal(want)
	must.OK(t, err)
	var a map[string]json.RawMessage
	must.OK(t, json.Unmarshal(text, &a))
	if got, err := compareFields(want, a, 1, 1); err != nil || !strings.Contains(got.summary, "stores of 1 gateway give the same for 1 patient,") {
		t.Errorf("a single patient: %+v, %v", got, err)
	}
	if got, err := compareFields(want, a, 4, 2); err != nil || got.wrong || !strings.Contains(got.summary, "stores of 2 gateways give the same for 4 patients") {
		t.Errorf("the same: %+v, %v", got, err)
	}
	a["unit"] = json.RawMessage(`"s"`)
	if got, err := compareFields(want, a, 4, 2); err != nil || !got.wrong || !strings.Contains(got.summary, `WRONG: unit is "s", the stores of the gateways give "ms"`) {
		t.Errorf("another unit: %+v, %v", got, err)
	}
	delete(a, "unit")
	if got, err := compareFields(want, a, 4, 2); err != nil || !got.wrong {
		t.Errorf("without unit: %+v, %v", got, err)
	}
}
