package query

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/chain/trend"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/health"
	"statnet/roles/node/nodestate"
	"statnet/roles/querier"
	"statnet/roles/querier/outcome"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// TestDryRunGivesTheVerdict after an earlier result about the hour up to 11:10. The querier's copy
// of the ledger is empty when the dry run begins.
func TestDryRunGivesTheVerdict(t *testing.T) {
	type setup struct {
		*queriertest.Cluster
		ask *querier.Request
	}
	individual := func(s setup) { s.Change(queriertest.AllowNaming) }
	for _, tt := range []struct {
		name    string
		proofs  bool
		change  func(setup)
		code    cli.Code
		verdict string
		first   string // line of the table; for a refusal, a part of the error
	}{
		{"the same window", true, func(setup) {}, cli.OK, "complete", "The query would be answered in full"},
		{"a patient would be isolated", true, func(s setup) { s.ask.To = s.ask.To.Add(5 * time.Minute) }, cli.Partial, "partial",
			"Partial result: lacks 5 min for 1 of 6 patients."},
		{"only one patient recorded", true, func(s setup) { s.ask.From, s.ask.To = s.ask.To, s.ask.To.Add(5*time.Minute) }, cli.Refused, "", "fewer than 3 patients"},
		{"an individual-level query is not trimmed", true, func(s setup) { individual(s); s.ask.To = s.ask.To.Add(5 * time.Minute) }, cli.OK, "complete", "The query would"},
		{"asked too often", false, individual, cli.Refused, "", "P6"},
		{"individual-level without proofs", false, func(s setup) { individual(s); s.ask.From = s.ask.From.Add(-time.Hour) }, cli.OK, "complete", "The query would"},
		{"by name without proofs", false, func(s setup) { s.ask.Patients = []string{"p-0001"} }, cli.OK, "complete", "The query would"},
		{"a cohort without proofs", false, func(setup) {}, cli.OK, "unknown", "Cannot know the verdict: without proofs"},
		{"a series", true, func(s setup) { s.ask.Spec.Statistic = stat.Series }, cli.OK, "unknown", "Cannot know the verdict: each hour"},
		{"nothing is committed", true, func(s setup) { s.ask.From, s.ask.To = s.ask.From.Add(-9*time.Hour), s.ask.To.Add(-9*time.Hour) }, cli.OK, "unknown", "Cannot know the verdict: no heartbeats"},
		{"no verifier answers", true, func(s setup) { s.Fail(errors.New("connection refused"), "Checkpoint") }, cli.OK, "unknown", "Cannot know the verdict: no verifier answers."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{Proofs: tt.proofs, Statistics: "mean, series"})
			w, q := newQuerier(t, l)
			if tt.proofs {
				l.Sample(l.LastEpoch()-1, l.LastEpoch())
				l.Cut(20)
			}
			first := l.Query(w.Complete()).Record
			l.Cut(300_000)
			if tt.proofs { // one patient goes on recording
				l.Accept("gateway/gw-1", l.SampleOf("gateway/gw-1", l.LastEpoch(), l.Own("gateway/gw-1")[0]))
				l.Cut(20)
			}
			l.Cut(2 * 3600_000)
			w.HoldBatches()
			ask := lastHour(q)
			ask.From, ask.To = unixTime(first.From), unixTime(first.To)
			tt.change(setup{w, &ask})

			var table, text strings.Builder
			err := dryRun(t.Context(), &table, q, noFaults, ask, false, cli.Table)
			if len(w.Taken) != 0 {
				t.Errorf("%d queries were registered", len(w.Taken))
			}
			q.Ledger = w.Follower(t)
			if tt.code == cli.Refused {
				queriertest.CheckError(t, err, tt.code, tt.first)
				if _, asked := outcome.Run(t.Context(), q, ask); cli.CodeOf(asked) != tt.code || fmt.Sprint(asked) != fmt.Sprint(err) || table.Len() > 0 {
					t.Errorf("the query ends with %v, the dry run with %v and output %q", asked, err, &table)
				}
				return
			}
			if cli.CodeOf(err) != tt.code || !strings.HasPrefix(table.String(), tt.first) {
				t.Errorf("got %v and\n%s\nwant it to begin with %q", err, &table, tt.first)
			}
			var plan Plan
			must.Equal(t, cli.CodeOf(dryRun(t.Context(), &text, q, noFaults, ask, false, cli.JSON)), tt.code)
			if err := json.Unmarshal([]byte(text.String()), &plan); err != nil || plan.Verdict != tt.verdict {
				t.Errorf("verdict %q, %v; want %q", plan.Verdict, err, tt.verdict)
			}
			if marked := strings.Contains(tt.name, "individual-level") || len(ask.Patients) > 0; plan.IndividualLevel != marked || strings.Contains(table.String(), cli.IndividualLevel) != marked {
				t.Errorf("got marking %+v, want individual-level: %t", plan.Marking, marked)
			}
		})
	}
}

// TestOfflineDryRun ignores verifiers that would answer.
func TestOfflineDryRun(t *testing.T) {
	_, q := newQuerier(t, fsmtest.Keyed(t, fsmtest.Options{}))
	const want = "no verifier answers"
	var table strings.Builder
	if err := dryRun(t.Context(), &table, q, noFaults, lastHour(q), true, cli.Table); err != nil || !strings.Contains(table.String(), want) {
		t.Errorf("got %v and\n%s\nwant %q", err, &table, want)
	}
}

// TestDryRunWhileAGatewayCatchesUp exits with code 3, as the query would.
func TestDryRunWhileAGatewayCatchesUp(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Proofs: true})
	queriertest.AllowNaming(l)
	l.SampleBy(l.Gateways[1:], l.LastEpoch()-1, l.LastEpoch())
	l.SampleBy(l.Gateways[:1], l.LastEpoch()-8, l.LastEpoch()-7)
	l.Cut(200_000)
	w, q := newQuerier(t, l)
	w.HoldBatches()
	ask := lastHour(q)
	ask.To = unixTime((l.LastEpoch() + 1) * record.WindowGrain)
	ask.From = ask.To.Add(-time.Hour)
	var table strings.Builder
	queriertest.CheckError(t, dryRun(t.Context(), &table, q, noFaults, ask, false, cli.Table), cli.Partial, "gw-1 has committed 10 min of the 1 h asked for, and is catching up")
	if want := "Partial result: lacks 35 min for 2 of 6 patients."; !strings.HasPrefix(table.String(), want) {
		t.Errorf("got\n%s\nwant it to begin with %q", &table, want)
	}
}

// TestDryRunStatesThatECGIsReleased checks the list of what the querier would learn.
func TestDryRunStatesThatECGIsReleased(t *testing.T) {
	for _, ecg := range []bool{false, true} {
		var plan Plan
		plan.describeTrend(querier.Draft{Record: &record.Query{}, Spec: stat.Spec{Statistic: stat.Trend, ECG: ecg}}, trend.NotesV3, true)
		must.Contains(t, plan.Learns[1].What, "nothing that they could decrypt")
		if you := plan.Learns[len(plan.Learns)-1]; you.Party != "you" || strings.Contains(you.What, "ECG") != ecg {
			t.Errorf("with ECG %t: got %+v", ecg, you)
		}
	}
}

// TestWhatATrendWouldTell checks that a dry run names the included patients and those of another
// rule, and that a trend has a short default timeout.
func TestWhatATrendWouldTell(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{})
	l.Must("operator/op-1", l.Policy(queriertest.TrendPolicy))
	l.Cut(1000)
	_, q := newQuerier(t, l)
	trend := lastHour(q)
	trend.Spec.Statistic = stat.Trend
	var out bytes.Buffer
	must.OK(t, dryRun(t.Context(), &out, q, noFaults, trend, false, cli.Table))
	must.Lacks(t, out.String(), "nothing that they could decrypt") // all nodes are on one host
	for _, want := range []string{"p-0001 p-0003 p-0004 p-0005\n", "p-0006, whom another rule names", "for each patient, sealed to you"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in %s", want, &out)
		}
	}
	for waits, want := range map[bool]time.Duration{false: 20 * time.Second, true: defaultTimeout} {
		f := flags{stat: "course", signal: "rr", window: "24h", timeout: defaultTimeout, timeoutSet: waits}
		if ask, err := f.parse(q.Now()); err != nil || ask.Timeout != want {
			t.Errorf("timeout %v, %v, want %v", ask.Timeout, err, want)
		}
	}
}

func TestTheTerminalRewordsAPlanAndCSVDoesNot(t *testing.T) {
	p := Plan{Statistic: "variance", Signal: "rr", Queries: 1, Policy: "allowed", Purpose: "clinical", Cohort: "all", Patients: 9, MinCohort: 3}
	window, policy := []string{"window", "0001-01-01T00:00:00Z to 0001-01-01T00:00:00Z"}, []string{"policy", "allowed, clinical"}
	must.Equal(t, subjectCells(p, cli.Table), [][]string{{"statistic", "RR variance"}, window, {"queries", "1"}, policy, {"cohort", "all (9 patients; minimum 3)"}})
	must.Equal(t, subjectCells(p, cli.CSV), [][]string{{"question", "variance of rr"}, window, {"questions", "1"}, policy, {"patients", "all, 9, at least 3 must take part"}})
	p.Cohort = ""
	must.Equal(t, subjectCells(p, cli.Table)[4], []string{"patients", "9 named (minimum 3)"})
}

func TestALongTrendGetsMoreTime(t *testing.T) {
	for window, want := range map[string]time.Duration{"1h": 20 * time.Second, "72h": time.Minute, "7d": 140 * time.Second} {
		f := flags{stat: "course", signal: "rr", window: window, timeout: defaultTimeout}
		ask, err := f.parse(time.Date(2026, 6, 10, 12, 1, 0, 0, time.UTC))
		must.OK(t, err)
		must.Equal(t, ask.Timeout, want)
	}
}

func TestADryRunNeverCallsOneComputerSafe(t *testing.T) {
	servers := []string{"server/s1", "server/s2", "server/s3"}
	for name, tt := range map[string]struct {
		change  func(*config.Cluster)
		isSafe  bool
		warning string
	}{
		"separate machines":       {change: func(*config.Cluster) {}, isSafe: true},
		"one server is left":      {change: func(c *config.Cluster) { c.SharedComputer = servers[:1] }, isSafe: true},
		"all servers are listed":  {change: func(c *config.Cluster) { c.SharedComputer = servers }, warning: "Its administrator can decrypt"},
		"verifiers are listed":    {change: func(c *config.Cluster) { c.SharedComputer = []string{"verifier/v1", "verifier/v2"} }, warning: "a dishonest administrator"},
		"a single server":         {change: func(c *config.Cluster) { c.Servers, c.Decryption.Threshold = c.Servers[:1], 1 }},
		"two servers have a host": {change: func(c *config.Cluster) { c.Servers[0].Address, c.Servers[1].Address = "localhost:1", "127.0.0.2:2" }},
		"all verifiers have a host": {change: func(c *config.Cluster) {
			for i := range c.Verifiers {
				c.Verifiers[i].Address = fmt.Sprint("v.example:700", i)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			_, q := newQuerier(t, l)
			c := *l.Cluster
			c.Servers, c.Verifiers = slices.Clone(c.Servers), slices.Clone(c.Verifiers)
			for i, s := range c.Servers {
				c.Servers[i].Address = s.ID + ".example:7000"
			}
			for i, v := range c.Verifiers {
				c.Verifiers[i].Address = v.ID + ".example:7000"
			}
			tt.change(&c)
			q.Cluster = &c
			var out strings.Builder
			must.OK(t, dryRun(t.Context(), &out, q, noFaults, lastHour(q), true, cli.JSON))
			must.ContainsIf(t, out.String(), "no single server can decrypt", tt.isSafe)
			must.ContainsIf(t, out.String(), "no value", tt.isSafe)
			must.ContainsIf(t, out.String(), `"warnings"`, tt.warning != "")
			must.Contains(t, out.String(), tt.warning)
		})
	}
}

func noFaults() *health.Cluster { return &health.Cluster{} }

func TestADryRunNamesAnAskedGatewayThatHasLostItsImports(t *testing.T) {
	for id, isAsked := range map[string]bool{"gw-1": true, "gw-9": false} {
		l := fsmtest.Keyed(t, fsmtest.Options{})
		queriertest.AllowNaming(l)
		_, q := newQuerier(t, l)
		poll := func() *health.Cluster {
			return &health.Cluster{Nodes: []health.Node{{Path: "gateway/" + id, Health: nodestate.LostImportsText}}}
		}
		var table strings.Builder
		must.OK(t, dryRun(t.Context(), &table, q, poll, lastHour(q), false, cli.Table))
		must.ContainsIf(t, table.String(), "answered in full", !isAsked)
		must.ContainsIf(t, table.String(), "Cannot know the verdict: gw-1 has lost recordings", isAsked)
		must.ContainsIf(t, table.String(), "statnet restore FILE", isAsked)
	}
}
