package querier

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// newTrends returns a cluster that answers trends, and its querier.
func newTrends(t *testing.T, proofs bool) (*queriertest.Trends, *Querier) {
	t.Helper()
	m := queriertest.NewTrends(t, proofs)
	q := querierOf(t, m.Cluster)
	q.Proofs = func(context.Context, record.Hash) (ProofKeys, error) {
		return &queriertest.Keys{Digest: m.L.State.Manifest()}, nil
	}
	return m, q
}

func trendAsk(q *Querier, patients ...string) Request {
	ask := lastHour(q)
	ask.Spec, ask.Patients, ask.Timeout = stat.Spec{Statistic: stat.Trend, Signal: stat.RR}, patients, 20*time.Second
	return ask
}

// TestATrendIsOpenedAndKept queries all patients of one rule, and checks that the result, a later fetch
// and the receipt agree.
func TestATrendIsOpenedAndKept(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		m, q := newTrends(t, proofs)
		m.Unresponsive = "gateway/gw-3"
		a, err := q.Run(t.Context(), trendAsk(q))
		must.OK(t, err)
		all := slices.Collect(report.TrendsOf(a.Result).Unpacked())
		var said []string
		for _, c := range all {
			said = append(said, fmt.Sprintf("%s %s %q %d", c.Patient, c.Gateway, c.Missing, len(c.FiveMinutes)))
		}
		if want := []string{`p-0001 gw-1 "" 10`, `p-0003 gw-2 "" 10`, `p-0004 gw-2 "no_data" 0`, `p-0005 gw-3 "no_answer" 0`}; !slices.Equal(said, want) {
			t.Errorf("proofs %t: %q\nwant %q", proofs, said, want)
		}
		o := q.output(a)
		if !a.Partial() || o.Patients.Count != 2 || o.Gateways.Included != 2 || o.Finding == nil || !strings.Contains(o.Finding.Title, "(p-0003)") {
			t.Errorf("%d patients, providers %+v, finding %+v", o.Patients.Count, o.Gateways, o.Finding)
		}
		if notes := strings.Join(o.Notes, " "); !strings.Contains(notes, "--patient p-0006") {
			t.Errorf("notes %q do not say who was left out", notes)
		}
		checked, err := receipt.Verify(bytes.NewReader(testkit.Read(t, a.Receipt)), q.Policy)
		if err != nil || len(checked.Warnings) > 0 || strings.Contains(fmt.Sprint(checked.NotChecked), "the key that opens") {
			t.Errorf("the receipt shows %+v, %v", checked, err)
		}
		kept := theQuery(t, q)
		q.Ledger = m.Follower(t)
		if later, err := q.Fetch(t.Context(), kept, Request{}); err != nil || !reflect.DeepEqual(later.Result, a.Result) {
			t.Errorf("read again: %+v, %v", later, err)
		}
	}
}

// TestAChangedStateIsSeen checks that a patient whose state differs from its commitment has no
// values, and that verification fails if no other patient is left.
func TestAChangedStateIsSeen(t *testing.T) {
	m, q := newTrends(t, true)
	m.Falsified = []record.Pseudonym{record.PseudonymOf(m.L.Cluster.Name, "p-0003")}
	a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0001"))
	must.OK(t, err)
	all := slices.Collect(report.TrendsOf(a.Result).Unpacked())
	if all[0].Missing != "" || all[1].Missing != receipt.MissingCheck || len(all[1].FiveMinutes) != 0 || !a.Partial() {
		t.Errorf("shown: %+v", all)
	}
	if w := strings.Join(q.output(a).Verification.Warnings, "; "); !strings.Contains(w, "p-0003") || !strings.Contains(w, "gw-2") {
		t.Errorf("warnings for the operator: %q", w)
	}
	q.Ledger = m.Follower(t)
	_, err = q.Run(t.Context(), trendAsk(q, "p-0003"))
	checkError(t, err, cli.VerificationFailed, "VERIFICATION FAILED: trend of p-0003 by gw-2", "other states than it had committed to")
}

// TestWhoseTrend checks that a trend must fit one rule, and that each refusal names the requests
// that would be allowed.
func TestWhoseTrend(t *testing.T) {
	m, q := newTrends(t, false)
	m.CatchUp(t, q.Ledger)
	for _, tt := range []struct {
		name   string
		change func(*Request)
		words  []string
	}{
		{"of two rules", func(a *Request) { a.Patients = []string{"p-0001", "p-0006"} }, []string{"no single rule names all of these patients", "--patient p-0006"}},
		{"of no rule", func(a *Request) { a.Patients = []string{"p-0001", "p-0002"} }, []string{"no rule lets dr-a see the trend of p-0002"}},
		{"eight days", func(a *Request) { a.From = a.To.Add(-8 * 24 * time.Hour) }, []string{"at most 7 days"}},
		{"long ago", func(a *Request) { a.From, a.To = a.From.AddDate(0, 0, -100), a.To.AddDate(0, 0, -100) }, []string{"older than 90 days is stored by the hour"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ask := trendAsk(q)
			tt.change(&ask)
			_, err := q.newDraft(ask, "server/s1")
			checkError(t, err, cli.Refused, tt.words...)
		})
	}
}

// TestNobodyIsNamed checks that the refusal names the rule to add to the policy.
func TestNobodyIsNamed(t *testing.T) {
	_, q := newFakeCluster(t)
	_, err := q.resolvePatients(trendAsk(q))
	checkError(t, err, cli.Refused, "no rule lets dr-a see the trend of named patients", "policy grant dr-a --patient p-0001 --stat trend --signal rr")
	q.Cluster.Policy = []config.Rule{{Querier: "dr-a", Statistics: []string{"mean"}, Signals: []string{"rr"}, Cohorts: []string{"ward-a"}}}
	_, err = q.resolvePatients(trendAsk(q))
	checkError(t, err, cli.Refused, "policy grant dr-a --patient PATIENT --stat trend --signal rr")
}

// TestTrendRefusalNamesTheMissingRight checks that the advised grant covers the trend, for the
// patients of the query or else of the closest rule.
func TestTrendRefusalNamesTheMissingRight(t *testing.T) {
	level.SkipIfQuick(t)
	rule := func(patient, signal string, statistics ...string) config.Rule {
		return config.Rule{Querier: "dr-a", Statistics: statistics, Signals: []string{signal}, Patients: []string{patient}, Purpose: "clinical"}
	}
	mean, trend, ecg := rule("p-0001", "rr", "mean"), rule("p-0002", "rr", "course"), rule("p-0003", "rr", "course", "ecg")
	const addECG = "query without --ecg, or ask an operator to run: statnet policy grant dr-a --patient p-0002 --stat trend,ecg --signal rr"
	for _, tt := range []struct {
		name     string
		policy   []config.Rule
		patients []string
		want     string
	}{
		{"the rule lacks ecg", []config.Rule{trend}, nil, addECG},
		{"an earlier rule lacks both", []config.Rule{mean, trend}, nil, addECG},
		{"only another patient's rule has ecg", []config.Rule{ecg, trend}, []string{"p-0002"}, addECG},
		{"the patient's rule lacks both", []config.Rule{trend, mean}, []string{"p-0001"}, "policy grant dr-a --patient p-0001 --stat trend,ecg --signal rr"},
		{"the rule lacks course", []config.Rule{rule("p-0001", "rr", "ecg")}, nil, "policy grant dr-a --patient p-0001 --stat trend,ecg --signal rr"},
		{"the rule lacks rr", []config.Rule{rule("p-0001", "hr", "course", "ecg")}, nil, "policy grant dr-a --patient p-0001 --stat trend,ecg --signal rr"},
		{"no rule names the patient", []config.Rule{ecg}, []string{"p-0002"}, "policy grant dr-a --patient p-0002 --stat trend,ecg --signal rr"},
		{"no rule names any patient", []config.Rule{{Querier: "dr-a", Cohorts: []string{"ward-a"}}}, nil, "policy grant dr-a --patient PATIENT --stat trend,ecg --signal rr"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, q := newFakeCluster(t)
			cluster := *q.Cluster
			cluster.Policy, q.Cluster = tt.policy, &cluster
			ask := trendAsk(q, tt.patients...)
			ask.Spec.ECG = true
			_, err := q.resolvePatients(ask)
			checkError(t, err, cli.Refused, "plan the query: refused by policy", tt.want)
		})
	}
	_, q := newFakeCluster(t)
	q.Cluster.Policy = []config.Rule{trend}
	ask := trendAsk(q)
	ask.Purpose = "research"
	_, err := q.resolvePatients(ask)
	checkError(t, err, cli.Refused, "query with --purpose clinical")
}

// TestATrendNamesThePatientsWhomItLeavesOut also plans each query that the result recommends.
func TestATrendNamesThePatientsWhomItLeavesOut(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	policy, _, _ := strings.Cut(queriertest.TrendPolicy, "policy:")
	policy += "policy:\n"
	for _, rule := range [][2]string{{"course, ecg", "p-0001, p-0003"}, {"course, ecg", "p-0002"}, {"course", "p-0001, p-0005"}, {"course", "p-0006"}} {
		policy += fmt.Sprintf("  - {querier: dr-a, statistics: [%s], signals: [rr], patients: [%s], min_cohort: 2, purpose: clinical}\n", rule[0], rule[1])
	}
	m.Change(func(l *fsmtest.Ledger) { l.Must("operator/op-1", l.Policy(policy)) })
	ask := trendAsk(q)
	ask.Spec.ECG = true
	a, err := q.Run(t.Context(), ask)
	must.OK(t, err)
	o := q.output(a)
	q.Ledger = m.Follower(t)
	m.CatchUp(t, q.Ledger)
	window := " --from " + o.Window.From.Format(time.RFC3339) + " --to " + o.Window.To.Format(time.RFC3339)
	want := []string{"--ecg --patient p-0002", "--patient p-0005", "--patient p-0006"}
	for i, flags := range want {
		want[i] = "statnet query --stat trend " + flags + window
		next := trendAsk(q, flags[len(flags)-len("p-0000"):])
		next.Spec.ECG, next.From, next.To = strings.Contains(flags, "--ecg"), o.Window.From, o.Window.To
		p, err := q.newDraft(next, q.anyServer())
		must.OK(t, err)
		must.Equal(t, p.window, a.Window)
		must.Equal(t, p.ask.otherPatients, nil)
	}
	must.Equal(t, o.Omitted, &report.Omitted{Patients: []string{"p-0002", "p-0005", "p-0006"}, Commands: want})
}

func TestAResultNamesItsPatientsEvenIfTheyWereNotStored(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	want := report.Subject{Named: []string{"p-0001", "p-0003"}, Eligible: 2}
	a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0001", "p-0003"))
	must.OK(t, err)
	must.Equal(t, q.output(a).Subject, want)

	kept := theQuery(t, q)
	kept.Patients = nil
	q.Ledger = m.Follower(t)
	a, err = q.Fetch(t.Context(), kept, Request{})
	must.OK(t, err)
	must.Equal(t, q.output(a).Subject, want)
}
