package querier

import (
	"bytes"
	"encoding/json"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/note"
	"statnet/chain/receipt"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

// golden compares with testdata/name.
func golden[T string | []byte](t *testing.T, name string, got T) {
	t.Helper()
	testkit.Golden(t, filepath.Join("testdata", name), got)
}

// answered returns a closed query to which gw-3 has not contributed, on a ledger in memory.
func answered(t *testing.T) (*Querier, *Result) {
	t.Helper()
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	query, size := queriertest.RunQuery(l, "gateway/gw-1", "gateway/gw-2")
	q := &Querier{ID: "dr-a", Cluster: l.Cluster}
	from, to := time.Unix(int64(query.Record.From), 0), time.Unix(int64(query.Record.To), 0)
	a := &Result{
		Query: query, Window: Window{from.Unix(), to.Unix()},
		Ask: Request{From: from.Add(-time.Minute), To: to.Add(time.Minute)},
		Report: &receipt.Report{Query: query, FaultModel: "byzantine f=1", NotChecked: []string{"proofs: none"},
			Checkpoint: note.Signed{Checkpoint: note.Checkpoint{Origin: "ward.example/00", Size: size, Root: record.Hash{0xab}}}},
		Timing: map[string]time.Duration{"register": 12 * time.Millisecond, "total": 1234 * time.Millisecond},
	}
	return q, a
}

// answeredTo is like answered, with the result of the given statistic.
func answeredTo(t *testing.T, spec stat.Spec) (*Querier, *Result) {
	t.Helper()
	q, a := answered(t)
	a.Ask.Spec, a.Result = spec, queriertest.Result(t, spec)
	return q, a
}

// printedAs returns the output of the query command.
func printedAs(t *testing.T, format cli.Format, o report.Output) string {
	t.Helper()
	var out strings.Builder
	must.OK(t, report.Print(&out, format, o))
	return out.String()
}

// TestOutput is the JSON that programs read.
func TestOutput(t *testing.T) {
	for _, spec := range []stat.Spec{
		{Statistic: stat.Mean, Signal: stat.RR},
		{Statistic: stat.Variance, Signal: stat.RR},
		{Statistic: stat.Histogram, Signal: stat.RR, Bins: 16},
		{Statistic: stat.Arrhythmia, Signal: stat.RR},
		{Statistic: stat.Series, Signal: stat.RR},
	} {
		t.Run(string(spec.Statistic), func(t *testing.T) {
			q, a := answeredTo(t, spec)
			if spec.Statistic == stat.Series {
				hours, err := stat.Hours(a.Window.From, a.Window.To)
				must.OK(t, err)
				a.Result, err = stat.Join(hours, []*stat.Result{&a.Result, nil})
				must.OK(t, err)
			}
			o := q.output(a)
			data := testkit.Written(t, func(w io.Writer) error { return report.Print(w, cli.JSON, o) })
			golden(t, string(spec.Statistic)+".json", data)
			claims(t, data)
		})
	}
}

// claims: nothing is called verified that no proof has shown.
func claims(t *testing.T, data []byte) {
	t.Helper()
	if bytes.Contains(bytes.ToLower(data), []byte(`"verified`)) {
		t.Error("the output says verified")
	}
	var o struct {
		Verification struct{ Status, Proofs string }
		Gateways     struct {
			Included, Asked int
			Excluded        []report.Excluded
		} `json:"providers"`
	}
	must.OK(t, json.Unmarshal(data, &o))
	if o.Verification.Status != "checked" || o.Verification.Proofs != "none" {
		t.Errorf("verification = %+v, want checked and none", o.Verification)
	}
	if p := o.Gateways; p.Asked != 3 || p.Included != 2 || len(p.Excluded) != 1 || p.Excluded[0] != (report.Excluded{ID: "gw-3", Reason: "no_answer"}) {
		t.Errorf("providers = %+v, want 2 of 3 without gw-3", p)
	}
}

// TestProofsAreNamed checks that only a result with proofs is called verified, and that test keys
// are flagged.
func TestProofsAreNamed(t *testing.T) {
	q, a := answered(t)
	a.Proven = true
	for _, tt := range []struct {
		name             string
		insecure, again  bool
		says, saysNot    string
		keys, reverified any
	}{
		{"proofs", false, false, "checked by the verifiers\n", "TEST KEYS", "", false},
		{"checked here, too", false, true, "checked by the verifiers and here\n", "TEST KEYS", "", true},
		{"but not every epoch", false, true, "answers, sub-keys and shares also here\nepochs,1 of 2 proofs", "and here", "", true},
		{"test keys", true, false, report.InsecureKeys + ": whoever made them can forge every proof", "and here", report.InsecureKeys, false},
	} {
		a.Insecure, a.Ask.Reverify = tt.insecure, tt.again
		if a.Report.Epochs.Total, a.Report.Epochs.Verified = 2, 2; tt.name == "but not every epoch" {
			a.Report.Epochs.Verified = 1
		}
		o := q.output(a)
		if v := o.Verification; v.Status != "verified" || v.Proofs != "full" || v.Keys != tt.keys || v.Reverified != tt.reverified {
			t.Errorf("%s: %+v", tt.name, v)
		}
		o.Verification.Warnings = []string{"gw-1 omitted"}
		table := printedAs(t, cli.CSV, o)
		for _, text := range []string{tt.says, "none was omitted", "warning,gw-1 omitted\n"} {
			if !strings.Contains(strings.ReplaceAll(table, `"`, ""), text) {
				t.Errorf("%s: %s\nwant %q in it", tt.name, table, text)
			}
		}
		if strings.Contains(table, tt.saysNot) {
			t.Errorf("%s: %s\nwant no %q in it", tt.name, table, tt.saysNot)
		}
	}
}

// TestSuspendedIsExcluded checks that the result is partial although every gateway that was asked
// answered, because three patients are missing.
func TestSuspendedIsExcluded(t *testing.T) {
	l := fsmtest.New(t, fsmtest.Options{})
	l.Keygen()
	first := l.AnswerRecord(l.Ask(l.QueryRecord()), "gateway/gw-3")
	second := *first
	second.LogRows++
	pair := [][]byte{l.Seal("gateway/gw-3", first), l.Seal("gateway/gw-3", &second)}
	slices.SortFunc(pair, bytes.Compare)
	l.Must("verifier/v1", &record.Evidence{Kind: record.EvidenceTwoRecords, Accused: "gateway/gw-3", First: pair[0], Second: pair[1]})

	query, _ := queriertest.RunQuery(l)
	q, a := assessed(t, l, query)
	a.Query.Answers["gateway/gw-1"].Record.Synthetic = 2
	want := report.Gateways{Asked: 3, Included: 2, Excluded: []report.Excluded{{ID: "gw-3", Reason: "suspended"}}, Synthetic: 2}
	must.Equal(t, q.output(a).Gateways, want)
	if a.Query.Outcome != record.OutcomeComplete || !a.Partial() {
		t.Errorf("outcome %s, partial %v; want complete by the ledger, and partial for the querier", a.Query.Outcome, a.Partial())
	}
}
