package querier

import (
	"context"
	"errors"
	"testing"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/operator/provision"
	"statnet/roles/querier/explain"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/wardtest"
	"statnet/wire"
)

// TestRefusalsHaveAnExitCode covers an unauthorised querier, a refusal by the policy and a
// transient refusal.
func TestRefusalsHaveAnExitCode(t *testing.T) {
	_, q := newFakeCluster(t)
	q.Cluster = &config.Cluster{}
	for _, tt := range []struct {
		err  error
		code cli.Code
		says string
	}{
		{&fsm.Refusal{Code: fsm.UnknownSigner, Text: "no such querier"}, cli.NotAuthorised, "cause: no such querier\nnext:  ask an operator of the cluster to enrol querier dr-a"},
		{&fsm.Refusal{Code: fsm.BadSignature}, cli.NotAuthorised, "not authorised"},
		{&fsm.Refusal{Code: fsm.WrongRole}, cli.NotAuthorised, "not authorised"},
		{&fsm.Refusal{Code: fsm.PolicyRule, Rule: "P6", Text: "asked 32 times"}, cli.Refused, "ask: refused by policy\ncause: P6: asked 32 times\nnext:  query another period"},
		{&fsm.Refusal{Code: fsm.Late, Text: string(fsm.Late) + ": too late"}, cli.Unavailable, "cause: too late\nnext:  statnet status"},
		{errors.New("disk full"), cli.Unexpected, "ask: disk full"},
	} {
		checkError(t, q.refusalError("ask", tt.err), tt.code, tt.says)
	}
}

// TestRulesInPlainWords checks that a page shows a policy code only if it has no explanation for
// it.
func TestRulesInPlainWords(t *testing.T) {
	_, q := newFakeCluster(t)
	q.Cluster = &config.Cluster{}
	for rule, want := range map[string]explain.Text{
		"P0":  {What: "This is more than one query can cover", Cause: "The sums could overflow", Next: "choose a shorter period or fewer patients"},
		"P6":  {What: "You have run this query for these patients and this period as often as the policy allows", Next: "look for your earlier result on the Results page, or query another period"},
		"P99": {What: "The policy refuses this query", Cause: "P99: the sums could overflow", Next: "ask an operator for permission"},
	} {
		err := q.refusalError("ask", &fsm.Refusal{Code: fsm.PolicyRule, Rule: rule, Text: "the sums could overflow"})
		must.Equal(t, *explain.Page(err), want)
	}
}

// TestAllowedQuery is an example of the first rule that can make one.
func TestAllowedQuery(t *testing.T) {
	mean := config.Rule{Querier: "dr-a", Statistics: []string{"mean", "sum"}, Signals: []string{"hr", "rr"}, Purpose: "clinical"}
	cohort, patient := mean, mean
	cohort.Cohorts, cohort.Patients = []string{"ward-a", "icu"}, []string{"p-1"}
	patient.Patients = []string{"p-2", "p-3"}
	unfit := cohort // the ledger refuses its first three statistics for a cohort of heart rates
	unfit.Statistics, unfit.Signals, unfit.Patients = []string{"arrhythmia", "course", "quantile", "mean"}, []string{"hr"}, nil
	const command = "an allowed query: statnet query --stat mean --signal hr --window 24h --purpose clinical "
	for _, tt := range []struct {
		rules []config.Rule
		want  string
	}{
		{[]config.Rule{cohort, patient}, command + "--cohort ward-a"},
		{[]config.Rule{unfit}, command + "--cohort ward-a"},
		{[]config.Rule{patient, cohort}, command + "--patient p-2"},
		{[]config.Rule{mean, cohort}, command + "--cohort ward-a"}, // the first rule names no cohort or patient
		{[]config.Rule{{Querier: "dr-a", Signals: []string{"rr"}}, {Querier: "dr-a", Statistics: []string{"mean"}}}, "ask an operator to run: statnet policy grant dr-a --cohort COHORT"},
		{[]config.Rule{{Querier: "dr-b"}}, "ask an operator to run: statnet policy grant dr-a --cohort COHORT"},
	} {
		_, q := newFakeCluster(t)
		q.Cluster = &config.Cluster{Policy: tt.rules}
		checkError(t, q.refusalError("ask", &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P1"}), cli.Refused, "next:  "+tt.want+"\n")
	}
}

// TestRemovedQuerier checks the error of a querier whom a reachable verifier no longer admits.
func TestRemovedQuerier(t *testing.T) {
	level.SkipIfQuick(t)
	w := wardtest.Small(t, provision.Spec{})
	v1 := wardtest.Open(t, w.Written, "v1")
	server := wire.NewServer(v1.Credentials, v1.Log, func(string) bool { return false })
	server.RegisterStatus(func(context.Context) (wire.NodeStatus, error) { return wire.NodeStatus{Health: "ok"}, nil })
	wardtest.Serve(t, server, w.API)
	q, err := Open(wardtest.Open(t, w.Written, "dr-a"))
	must.OK(t, err)
	checkError(t, q.unreachableError(t.Context(), "register", errors.New("deadline")), cli.NotAuthorised, "your access was removed")
	if err := q.Ledger.Close(); err != nil {
		t.Error(err)
	}
}
