package querier

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/config"
	"statnet/crypto/zk"
	"statnet/internal/cli"
	"statnet/roles/node"
	"statnet/roles/node/health"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
	"statnet/wire"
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

func TestAnAdmissionExplainsAnEmptyTrend(t *testing.T) {
	const from, to = 90_000, 93_600
	const check = "Nothing is known of this time (gw-1: declined no data). Check the patient first, then the patch."
	stay := func(began, ended uint64) fsm.Stay { return fsm.Stay{Began: began, Ended: ended} }
	admitted := func(at uint64) string {
		return "Admitted at " + unixTime(at).Local().Format("15:04") + "; no data yet."
	}
	for name, tt := range map[string]struct {
		stays         []fsm.Stay
		missing, want string
	}{
		"after the window":      {[]fsm.Stay{stay(to+300, record.Always)}, "declined_no_data", admitted(to + 300)},
		"in its last epoch":     {[]fsm.Stay{stay(to-299, record.Always)}, "no_data", admitted(to - 299)},
		"before its last epoch": {[]fsm.Stay{stay(to-300, record.Always)}, "declined_no_data", check},
		"since the beginning":   {[]fsm.Stay{stay(0, record.Always)}, "declined_no_data", check},
		"moved, not admitted":   {[]fsm.Stay{stay(0, to+300), stay(to+300, record.Always)}, "declined_no_data", check},
		"readmitted":            {[]fsm.Stay{stay(0, from), stay(to+300, record.Always)}, stat.NotAdmitted, admitted(to + 300)},
		"long after the window": {[]fsm.Stay{stay(to+3601, record.Always)}, "no_data", "Nothing is known of this time (gw-1: not admitted)."},
		"no answer":             {[]fsm.Stay{stay(to+300, record.Always)}, "no_answer", "Nothing is known of this time (gw-1: no answer)."},
	} {
		t.Run(name, func(t *testing.T) {
			c := stat.PatientTrend{Gateway: "gw-1", Missing: tt.missing}
			markAdmission(&c, tt.stays, record.Span{From: from, To: to})
			must.Equal(t, report.FindingOf(c, time.Hour).Title, tt.want)
		})
	}
}

func TestATrendStatesARecentAdmission(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		w := queriertest.TreatAll(l)
		w.Named = append(w.Named, "p-0099")
		w.Place("p-0099", "gw-1")
	})
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0099"))
	must.OK(t, err)
	all := report.TrendsOf(a.Result)
	must.Equal(t, []bool{all[0].Finding.NewlyAdmitted, all[1].Finding.NewlyAdmitted}, []bool{false, true})
}

func TestATrendHasThePatientsCohortsOfItsWindow(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	m.Change(func(l *fsmtest.Ledger) {
		w := queriertest.TreatAll(l)
		w.Unruled = []config.Cohort{{ID: "treated", Patients: []string{"p-0001"}}}
		w.Amend()
		w.Unruled[0].Patients = []string{"p-0003"} // after the window
		w.Amend()
	})
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0003"))
	must.OK(t, err)
	all := report.TrendsOf(a.Result)
	must.Equal(t, all[0].Unpack().Cohorts, []string{"ward-a", "treated"})
	must.Equal(t, all[1].Unpack().Cohorts, []string{"ward-a"})
}

func TestEveryCutOfATypedWindowIsKnown(t *testing.T) {
	at := func(day, hour, minute int) time.Time { return time.Date(2026, 12, day, hour, minute, 0, 0, time.UTC) }
	now := at(22, 12, 11)
	between := func(from, to time.Time) Request { return Request{From: from, To: to} }
	for name, tt := range map[string]struct {
		ask  Request
		want []stat.Period
	}{
		"24 hours":           {ask: between(WindowEndingNow(24*time.Hour, now))},
		"whole epochs":       {ask: between(at(22, 8, 0), at(22, 8, 10))},
		"widened":            {ask: between(at(22, 7, 58), at(22, 8, 9)).Widen(now)},
		"an odd length":      {ask: between(WindowEndingNow(17*time.Minute, now)), want: []stat.Period{{From: at(22, 11, 48), To: at(22, 11, 50)}}},
		"the last minutes":   {ask: between(at(22, 8, 0), at(22, 8, 9)), want: []stat.Period{{From: at(22, 8, 5), To: at(22, 8, 9)}}},
		"until tomorrow":     {ask: between(at(22, 8, 0), at(23, 8, 0)), want: []stat.Period{{From: at(22, 12, 5), To: now}}},
		"widened, until now": {ask: between(at(22, 8, 1), now).Widen(now), want: []stat.Period{{From: at(22, 12, 5), To: now}}},
		"widened, too long":  {ask: between(at(14, 8, 9), at(21, 8, 9)).Widen(now), want: []stat.Period{{From: at(14, 8, 9), To: at(14, 8, 10)}}},
	} {
		t.Run(name, func(t *testing.T) {
			w, err := Snap(tt.ask.From, tt.ask.To, now)
			must.OK(t, err)
			rec := &record.Query{From: uint64(w.From), To: uint64(w.To), NotAfter: uint64(now.Add(maxAhead).UnixMilli() + 400)}
			must.Equal(t, tt.ask.cutFrom(rec), tt.want)
		})
	}
}

func TestAFetchedTrendKnowsItsCut(t *testing.T) {
	level.SkipIfQuick(t)
	for _, isWidened := range []bool{false, true} {
		m, q := newTrends(t, false)
		ask := trendAsk(q, "p-0001")
		if isWidened {
			ask = ask.Widen(q.Now())
		}
		a, err := q.Run(t.Context(), ask)
		must.OK(t, err)
		want := q.output(a).Cut
		must.Contains(t, want, "the result leaves out")
		kept := theQuery(t, q)
		q.Ledger = m.Follower(t)
		later, err := q.Fetch(t.Context(), kept, Request{})
		must.OK(t, err)
		must.Equal(t, q.output(later).Cut, want)

		again, err := kept.Repeat(time.Hour, q.Now())
		must.OK(t, err)
		q.Ledger = m.Follower(t)
		a, err = q.Run(t.Context(), again)
		must.OK(t, err)
		must.Equal(t, len(report.TrendsOf(a.Result)[0].Summary.Cut), 0)
	}
}

// movedBeforeTheUpgrade moves p-0004 from gw-2 to gw-1, which has no data of her, and then upgrades the
// ledger. The last hour lies before the move.
func movedBeforeTheUpgrade(t *testing.T) (*queriertest.Trends, *Querier) {
	t.Helper()
	l := fsmtest.Keyed(t, fsmtest.Options{Protocol: int(fsm.Stays.Since()) - 1})
	w := queriertest.TreatAll(l)
	w.Cut(1000)
	w.Place("p-0004", "gw-1")
	l.Must("verifier/v1", l.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
	w.Cut(1000)
	m := queriertest.ServeTrends(t, l, map[record.Pseudonym][]zk.State{record.PseudonymOf(l.Cluster.Name, "p-0001"): queriertest.Beating(l.LastEpoch()-14, 15, false)})
	return m, querierOf(t, m.Cluster)
}

func TestAQueryWithoutAnswersNamesAStayBeforeTheUpgrade(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := movedBeforeTheUpgrade(t)
	m.OnQuery = func(id record.Hash) {
		m.Change(func(l *fsmtest.Ledger) { m.Settle(id, declined(record.DeclinedNoData, "gateway/gw-1")(l, id)) })
	}
	const why = "issing: 50 min of p-0004 (18 Nov 10:15 to 11:05), because that stay on gw-2 ended before the cluster was updated, and no query reads it"
	_, err := q.Run(t.Context(), trendAsk(q, "p-0004"))
	checkError(t, err, cli.Unavailable, "; m"+why+"\n")
	onPage(t, err, "No recording of that time can be read. M"+why)
	q.Ledger = m.Follower(t)
	_, err = q.Run(t.Context(), trendAsk(q, "p-0001"))
	onPage(t, err, "Nothing was recorded at that time")
}

func TestATrendSaysWhereEarlierDataIs(t *testing.T) {
	level.SkipIfQuick(t)
	_, q := movedBeforeTheUpgrade(t)
	a, err := q.Run(t.Context(), trendAsk(q, "p-0001", "p-0004"))
	must.OK(t, err)
	o, all := q.output(a), slices.Collect(report.TrendsOf(a.Result).Unpacked())
	want := []stat.Elsewhere{{Gateway: "gw-2", From: o.Window.From, To: o.Window.To, BeganEarlier: true}}
	must.Equal(t, all[0].Elsewhere, nil)
	must.Equal(t, all[1].Elsewhere, want)
	must.Equal(t, a.Partial(), true)
	if f := report.FindingOf(all[1], o.Window.Length()); !strings.HasPrefix(f.Title, "Earlier data is on gateway gw-2 (until ") || f.Advice != "" {
		t.Errorf("her finding: %q", f.Title)
	}
	if got, want := printedAs(t, cli.Table, o), `(?m)^p-0004 +Earlier data is on gateway gw-2 .*not in this result`; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the terminal shows\n%s\nwant a line that matches %s", got, want)
	}
	if said := o.Finding.Title + o.Finding.Text; !strings.Contains(said, "earlier data of p-0004 on gateway gw-2") || strings.Contains(said, "then the patch") {
		t.Errorf("the finding of both: %q", said)
	}
}

// TestPeriodsElsewhere covers a query from before the ledger kept stays.
func TestPeriodsElsewhere(t *testing.T) {
	stay := func(gateway string, began, ended, leaf uint64) fsm.Stay {
		return fsm.Stay{Gateway: "gateway/" + gateway, Began: began, Ended: ended, Leaf: leaf}
	}
	stays := []fsm.Stay{stay("gw-3", 0, 50, 0), stay("gw-1", 50, 120, 1), stay("gw-2", 120, 150, 2), stay("gw-1", 150, 190, 4), stay("gw-3", 190, record.Always, 9)}
	for proofs, want := range map[record.Hash][]string{{}: {"gw-2 120-150"}, {1}: {"gw-1 100-120", "gw-2 120-150"}} {
		var got []string
		for _, p := range periodsElsewhere(stays, "gw-1", &fsm.Query{Leaf: 5, Proofs: proofs, Record: &record.Query{From: 100, To: 200}}) {
			got = append(got, fmt.Sprintf("%s %d-%d", p.Gateway, p.From.Unix(), p.To.Unix()))
		}
		must.Equal(t, got, want)
	}
}

func TestAFileEndsOnlyATrendThatAgrees(t *testing.T) {
	from := time.Date(2026, 11, 23, 8, 0, 0, 0, time.UTC)
	window := stat.Period{From: from, To: from.Add(time.Hour)}
	beating := stat.PatientTrend{Patient: "p", Gateway: "gw-1", FiveMinutes: []stat.FiveMinutes{{From: from.Add(10 * time.Minute), Beats: 300}}}
	empty := func(gateway, why string) stat.PatientTrend {
		return stat.PatientTrend{Patient: "p", Gateway: gateway, Missing: why}
	}
	for name, tt := range map[string]struct {
		trend stat.PatientTrend
		end   time.Duration
		want  bool
	}{
		"it ends in the last epoch":        {beating, 12 * time.Minute, true},
		"a beat follows":                   {beating, 10 * time.Minute, false},
		"it lasts until the window's end":  {beating, time.Hour, false},
		"it has ended before the window":   {empty("gw-1", "no_data"), -time.Hour, true},
		"so have all of the gateway's":     {empty("gw-1", "declined_no_data"), 0, true},
		"its last minute has no heartbeat": {empty("gw-1", "no_data"), time.Minute, false},
		"the gateway is importing":         {empty("gw-1", "declined_importing"), -time.Hour, false},
		"she has moved to another gateway": {empty("gw-2", "no_data"), -time.Hour, false},
		"she has no file":                  {stat.PatientTrend{Patient: "live", Gateway: "gw-1", Missing: "no_data"}, -time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			markFileEnd(&tt.trend, node.FileEnds{"p": {Gateway: "gw-1", End: from.Add(tt.end)}}, window)
			must.Equal(t, tt.trend.AfterFile != nil, tt.want)
		})
	}
}

func TestAQuerierReadsTheEndsOfFiles(t *testing.T) {
	level.SkipIfQuick(t)
	m, q := newTrends(t, false)
	must.OK(t, node.FileEnds{"p-0004": {Gateway: "gw-2", End: q.Now().Add(-2 * time.Hour)}}.Write(q.Dir))
	a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0004"))
	must.OK(t, err)
	must.Contains(t, report.TrendsOf(a.Result)[1].Finding.Title, "The recording ended at")

	testkit.Write(t, filepath.Join(q.Dir, "file-ends.json"), "damaged")
	q.Ledger = m.Follower(t)
	a, err = q.Fetch(t.Context(), theQuery(t, q), Request{})
	must.OK(t, err)
	must.Contains(t, report.TrendsOf(a.Result)[1].Finding.Title, "Check the patient first")
}

func TestATrendSaysThatAStudyMayHaveMovedIt(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		isResearch, isLive bool
		state              health.PatchState
		want               bool
	}{
		"moved":              {true, false, health.PatchState{Patient: "p-0003", State: "ended", Redated: true}, true},
		"with its true date": {true, false, health.PatchState{Patient: "p-0003", State: "ended"}, false},
		"without a report":   {true, false, health.PatchState{}, true},
		"beside live ones":   {true, true, health.PatchState{}, false},
		"on a ward":          {false, false, health.PatchState{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			_, q := newTrends(t, false)
			q.beganAsResearch = tt.isResearch
			q.Patches = func(context.Context) []health.Patch { return []health.Patch{{Gateway: "gw-2", PatchState: tt.state}} }
			if tt.isLive {
				q.ServerDetail = func(context.Context, string) (map[string]string, error) {
					return map[string]string{wire.LivePrefix + "gw-2": "true"}, nil
				}
			}
			a, err := q.Run(t.Context(), trendAsk(q, "p-0003", "p-0004"))
			must.OK(t, err)
			in := q.ReportInput(a)
			stored, err := report.ParseTrend(report.TrendsOf(a.Result)[0].Bytes(), 0)
			must.OK(t, err)
			for _, write := range []func(io.Writer) error{in.WriteHTML, in.WriteCSV, report.Trends{stored}.WriteCSV} {
				var text strings.Builder
				must.OK(t, write(&text))
				must.ContainsIf(t, text.String(), "may not be the true ones", tt.want)
			}
			must.ContainsIf(t, strings.Join(in.Output.Verification.Warnings, ""), "for p-0003 the dates", tt.want)
			must.Equal(t, in.WriteFHIR(io.Discard, "") == report.ErrRedated, tt.want)
		})
	}
}
