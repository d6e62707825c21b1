package network

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"statnet/chain/receipt"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// check compares an answer with plain arithmetic over the beats of exactly the
// given gateways.
func check(t *testing.T, n *Net, a *querier.Result, gateways ...string) {
	t.Helper()
	var got []string
	for _, path := range a.Query.AcceptedGateways() {
		got = append(got, strings.TrimPrefix(path, "gateway/"))
	}
	if slices.Sort(got); !slices.Equal(got, gateways) {
		t.Errorf("gateways in the sum = %v, want %v", got, gateways)
	}
	want, err := stat.ComputeCohort(a.Ask.Spec, n.Sums(a, gateways...), a.Query.Minimum)
	must.OK(t, err)
	if g, w := marshal(t, a.Result), marshal(t, want); g != w {
		t.Errorf("answer = %s\nwant     %s", g, w)
	}
}

func marshal(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	must.OK(t, err)
	return string(b)
}

// ask fails the test unless there is an answer, complete or partial.
func ask(t *testing.T, n *Net, q querier.Request) *querier.Result {
	t.Helper()
	a, err := n.Ask(t.Context(), q)
	if err != nil {
		t.Fatalf("ask: %v", err)
	}
	return a
}

// code wants an error with an exit code that says each of words, and no answer.
func code(t *testing.T, a *querier.Result, err error, want cli.Code, words ...string) {
	t.Helper()
	if a != nil || cli.CodeOf(err) != want {
		t.Fatalf("answer %v, error %v with exit code %d, want no answer and code %d", a != nil, err, cli.CodeOf(err), want)
	}
	var said strings.Builder
	cli.Report(&said, err)
	for _, w := range words {
		if !strings.Contains(said.String(), w) {
			t.Errorf("error says %q, want %q in it", said.String(), w)
		}
	}
}

// heard checks that a double's log contains each of words, as evidence that the double tried its
// attack and got the expected response.
func heard(t *testing.T, n *Net, id string, words ...string) {
	t.Helper()
	for _, w := range words {
		// A cheat logs its refusal when that arrives, which may be after the query's result.
		testkit.Eventually(t, fmt.Sprintf("%s tries, or hears, %q", id, w), func() bool { return strings.Contains(n.Logs(id), w) })
	}
}

// long is Start, beside other tests, for one that a short run leaves out.
func long(t *testing.T, opt Options) *Net {
	t.Helper()
	if testing.Short() {
		t.Skip("starts nine nodes or more")
	}
	t.Parallel()
	return Start(t, opt)
}

var everybody = []string{"gw-1", "gw-2", "gw-3"}

// TestHonestNetworkAnswers starts the only network of a short run, which sends it one query.
func TestHonestNetworkAnswers(t *testing.T) {
	t.Parallel()
	n := Start(t, Options{Queriers: []string{"dr-a", "dr-b"}, Policy: bothDoctors, Timeout: 2 * time.Minute})
	for _, spec := range []stat.Spec{
		{Statistic: stat.Summary, Signal: stat.RR},
		{Statistic: stat.Variance, Signal: stat.RR},
		{Statistic: stat.Mean, Signal: stat.HR},
		{Statistic: stat.Histogram, Signal: stat.RR, Bins: 16},
		{Statistic: stat.Arrhythmia, Signal: stat.RR},
	} {
		about := n.Request(spec.Statistic, spec.Signal)
		about.Spec = spec
		a := ask(t, n, about)
		check(t, n, a, everybody...)
		if a.Partial() || a.Query.KeyGeneration != 1 {
			t.Errorf("%s: partial %v, key generation %d; want complete, under the first key", spec.Statistic, a.Partial(), a.Query.KeyGeneration)
		}
		if testing.Short() {
			return
		}
	}
	t.Run("two at once", func(t *testing.T) { twoAtOnce(t, n) })
	t.Run("one patient", func(t *testing.T) { onePatient(t, n) })
}

func bothDoctors(c *config.Cluster) []config.Rule {
	var rules []config.Rule
	for _, q := range c.Queriers {
		all := c.Cohorts[0]
		rules = append(rules, config.Rule{Querier: q.ID, Statistics: []string{"mean", "variance", "histogram", "arrhythmia", "summary"},
			Signals: []string{"rr", "hr"}, Cohorts: []string{all.ID}, Patients: all.Patients[:1], MinCohort: 3, Purpose: "clinical"})
	}
	return rules
}

func twoAtOnce(t *testing.T, n *Net) {
	var wg sync.WaitGroup
	answers, errs := make([]*querier.Result, 2), make([]error, 2)
	for i, dr := range []string{"dr-a", "dr-b"} {
		wg.Go(func() { answers[i], errs[i] = n.AskAs(t.Context(), dr, n.Request(stat.Mean, stat.RR)) })
	}
	wg.Wait()
	for i := range answers {
		if errs[i] != nil {
			t.Fatal(errs[i])
		}
		check(t, n, answers[i], everybody...)
	}
	if answers[0].Query.ID == answers[1].Query.ID {
		t.Error("both have the same query")
	}
}

// onePatient checks that only the patient's gateway is queried, and that an auditor accepts the
// receipt.
func onePatient(t *testing.T, n *Net) {
	q := n.Request(stat.Mean, stat.RR)
	q.Patients = []string{"p-0001"}
	a := ask(t, n, q)
	if got := a.Query.Asked; !slices.Equal(got, []string{"gateway/gw-1"}) {
		t.Errorf("asked %v, want gw-1 alone", got)
	}
	if _, err := receipt.Verify(bytes.NewReader(testkit.Read(t, a.Receipt)), n.Opened("dr-a").Policy); err != nil {
		t.Errorf("receipt: %v", err)
	}
}

func TestQueriesBeyondThePolicyComputeNothing(t *testing.T) {
	n := long(t, Options{Queriers: []string{"dr-a", "dr-x"}, Policy: func(c *config.Cluster) []config.Rule {
		return []config.Rule{{Querier: "dr-a", Statistics: []string{"mean"}, Signals: []string{"rr"},
			Cohorts: []string{c.Cohorts[0].ID}, MinCohort: 3, Purpose: "clinical"}}
	}})
	a, err := n.AskAs(t.Context(), "dr-x", n.Request(stat.Mean, stat.RR))
	code(t, a, err, cli.NotAuthorised, "dr-x")
	a, err = n.Ask(t.Context(), n.Request(stat.Variance, stat.RR))
	code(t, a, err, cli.Refused, "P1")
	q := n.Request(stat.Mean, stat.RR)
	q.Patients = []string{"p-0001"}
	a, err = n.Ask(t.Context(), q)
	code(t, a, err, cli.Refused, "P2")

	// A program that does not ask its own copy of the policy hears it from f+1
	// verifiers.
	for _, dr := range []string{"dr-a", "dr-x"} {
		a, err = n.AskAs(t.Context(), dr, n.Request(stat.Variance, stat.RR), permissive)
		code(t, a, err, cli.Refused, "policy")
	}
	for _, gw := range everybody {
		if log := n.Logs(gw); strings.Contains(log, "step=Q4") {
			t.Errorf("%s worked on a refused query:\n%s", gw, log)
		}
	}
}

// permissive gives a querier a copy of cluster.yaml that allows it everything.
func permissive(q *querier.Querier) {
	c := *q.Cluster
	c.Policy = []config.Rule{{Querier: q.ID, Statistics: []string{"mean", "variance"}, Signals: []string{"rr"},
		Cohorts: []string{c.Cohorts[0].ID}, MinCohort: 1, Purpose: "clinical"}}
	q.Cluster = &c
}
