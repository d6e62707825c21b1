package query

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"statnet/chain/record"
	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/node/nodeconfig"
	"statnet/roles/operator/provision"
	"statnet/roles/querier"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// asJSON runs a command that must succeed, and decodes its JSON output.
func asJSON[T any](t *testing.T, cmd *cobra.Command, args ...string) (value T) {
	t.Helper()
	out, _, err := wardtest.Type(t.Context(), cmd, append(args, "--output", "json")...)
	if err := errors.Join(err, json.Unmarshal([]byte(out), &value)); err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return value
}

// TestCommandsWithoutANetwork checks that planning and listing need only local files.
func TestCommandsWithoutANetwork(t *testing.T) {
	testkit.At(t, time.Date(2026, 12, 22, 9, 0, 0, 0, time.UTC), func(t *testing.T) {
		w := wardtest.Write(t, provision.Spec{Gateways: 2, Patients: 5, Servers: 1, Verifiers: 1, Addresses: wardtest.Addresses(t, 1, 1)})
		file := filepath.Join(w.Dir, "dr-a", "node.yaml")
		day := time.Now().AddDate(0, 0, -2).Format(time.DateOnly) // data older than 90 days can only be queried by the hour
		plan := func(args ...string) Plan {
			return asJSON[Plan](t, Command(), append(args, "--config", file, "--dry-run", "--from", day+"T00:30:00Z", "--to", day+"T03:00:00Z")...)
		}
		p := plan("--stat", "variance")
		if p.Queries != 1 || p.Patients != 5 || p.MinCohort != 3 || p.Cohort != provision.CohortAll || p.Purpose != "clinical" || p.Policy != "allowed" ||
			!slices.Equal(p.Gateways, []string{"gw-1", "gw-2"}) || p.Ciphertext != 57_712 || p.Proof != 0 || p.To.Sub(p.From) != 150*time.Minute {
			t.Errorf("plan = %+v", p)
		}
		if p := plan("--stat", "series"); p.Queries != 3 { // 0:30 to 1:00, 1:00 to 2:00, 2:00 to 3:00
			t.Errorf("a series of %d queries, want 3", p.Queries)
		}
		if p := plan("--stat", "mean", "--patient", "p-0004"); p.Patients != 1 || p.Cohort != "" || !slices.Equal(p.Gateways, []string{"gw-2"}) {
			t.Errorf("plan of one patient = %+v", p)
		}
		if _, _, err := wardtest.Type(t.Context(), Command(), "--config", filepath.Join(w.Dir, "s1", "node.yaml"), "--stat", "mean", "--window", "1h"); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "role is server, must be querier") {
			t.Errorf("a server asks: %v", err)
		}

		list := func() []HistoryEntry { return asJSON[[]HistoryEntry](t, ReportCommand(), "--config", file) }
		if asked := list(); asked == nil || len(asked) != 0 { // [], not null
			t.Errorf("queries before the first one: %v", asked)
		}
		dir := filepath.Join(w.Dir, "dr-a", "data")
		now := time.Now().Truncate(time.Second)
		old, fresh := storeQuery(t, dir, now.Add(-time.Hour)), storeQuery(t, dir, now)
		asked := list()
		if len(asked) != 2 || asked[0].QueryID != hexOf(fresh) || asked[1].QueryID != hexOf(old) {
			t.Fatalf("list = %+v, want the newer query first", asked)
		}
		if a := asked[1]; !a.Asked.Equal(now.Add(-time.Hour)) || a.Statistic != "mean" || a.Signal != "rr" || a.Whom != "all" || a.State != "no answer: not_registered" || a.To.Sub(a.From) != 10*time.Minute {
			t.Errorf("old query = %+v", a)
		}
		if asked[0].State != "not read" { // the ledger may still get it
			t.Errorf("state of a query that was asked now = %q", asked[0].State)
		}
		if table, _, err := wardtest.Type(t.Context(), ReportCommand(), "--config", file); err != nil || !strings.Contains(table, hexOf(fresh)[:16]) || strings.Contains(table, hexOf(fresh)[:17]) {
			t.Errorf("table = %s, %v", table, err)
		}
	})
}

// TestListNamesWhom checks that the list counts the patients of a query by name.
func TestListNamesWhom(t *testing.T) {
	k := querier.StoredQuery{Read: true, Record: &record.Query{Statistic: "mean", Params: stat.Spec{Statistic: stat.Mean, Signal: stat.HR}.Params(), Pseudonyms: make([]record.Pseudonym, 2)}}
	if a := historyEntry(&querier.Querier{}, k); a.Whom != "2 named" || a.Signal != "hr" || a.State != "read" {
		t.Errorf("line = %+v", a)
	}
}

// TestAnswerIsDelivered checks that a result is printed even if its files cannot be written,
// because it has spent budget, and that a failed query prints and writes nothing.
func TestAnswerIsDelivered(t *testing.T) {
	complete := func(a *querier.Result) { a.Incomplete = false }
	none := errors.New("no answer")
	for _, tt := range []struct {
		name     string
		d        delivery // files are in a directory of their own
		change   func(dir string, q *querier.Querier, a *querier.Result) error
		code     cli.Code
		words    string // of the error
		printed  bool
		files    []string
		notAsked bool
	}{
		{"complete", delivery{}, func(_ string, _ *querier.Querier, a *querier.Result) error { complete(a); return nil }, cli.OK, "", true, nil, false},
		{"a gateway is missing", delivery{receipt: "r.tar", copy: "copy.json"}, nil, cli.Partial, "2 of 3 gateways included; gw-3: no_answer", true, []string{"copy.json", "r.tar"}, false},
		{"no answer", delivery{receipt: "r.tar", copy: "copy.json"}, func(string, *querier.Querier, *querier.Result) error { return none }, cli.Unexpected, "no answer", false, nil, false},
		{"the receipt's name is taken meanwhile", delivery{receipt: "r.tar"}, func(dir string, _ *querier.Querier, a *querier.Result) error {
			complete(a)
			return os.Mkdir(filepath.Join(dir, "r.tar"), 0o700)
		}, cli.Unexpected, "r.tar is not written", true, []string{"r.tar"}, false},
		{"no folder for the receipt", delivery{receipt: "absent/r.tar"}, nil, cli.Usage, "--receipt ", false, nil, true},
		{"no folder for the copy", delivery{copy: "absent/copy.json"}, nil, cli.Usage, "--copy ", false, nil, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q, a := partialResult(t)
			q.Dir = "data"
			a.Receipt = testkit.Write(t, filepath.Join(t.TempDir(), "stored.tar"), "archive")
			dir := t.TempDir()
			for _, path := range []*string{&tt.d.receipt, &tt.d.copy} {
				if *path != "" {
					*path = filepath.Join(dir, *path)
				}
			}
			var out, said bytes.Buffer
			cmd := &cobra.Command{}
			cmd.SetOut(&out)
			cmd.SetErr(&said)
			cmd.SetContext(t.Context())
			asked := false
			setup := &nodeconfig.Setup{Node: &config.Node{File: "dr-a/node.yaml"}, Globals: cli.Globals{Output: cli.JSON}}
			err := tt.d.deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) {
				asked = true
				if q.Progress != nil {
					t.Error("progress is shown although standard error is not a terminal")
				}
				if tt.change != nil {
					if err := tt.change(dir, q, a); err != nil {
						return nil, err
					}
				}
				return a, nil
			})
			if code := cli.CodeOf(err); code != tt.code || err != nil && !strings.Contains(err.Error(), tt.words) {
				t.Errorf("deliver = %v (exit code %d), want %d and %q", err, code, tt.code, tt.words)
			}
			if asked == tt.notAsked {
				t.Errorf("asked = %t", asked)
			}
			must.Equal(t, said.String(), "")
			var files []string
			entries, _ := os.ReadDir(dir)
			for _, e := range entries {
				files = append(files, e.Name())
			}
			if !slices.Equal(files, tt.files) {
				t.Errorf("files = %v, want %v", files, tt.files)
			}
			if !tt.printed {
				if out.Len() != 0 {
					t.Errorf("printed %s, want nothing", &out)
				}
				return
			}
			var o struct {
				Gateways     report.Gateways `json:"providers"`
				Verification report.Verification
			}
			must.OK(t, json.Unmarshal(out.Bytes(), &o))
			receipt := tt.d.receipt
			if tt.code == cli.Unexpected {
				receipt = q.ReceiptOf(a.Query.ID) // where one is kept in any case
			}
			if o.Gateways.Included != 2 || o.Verification.Receipt != receipt {
				t.Errorf("printed %d providers, receipt %s; want 2, %s", o.Gateways.Included, o.Verification.Receipt, receipt)
			}
			if slices.Contains(files, "copy.json") {
				archive, err1 := os.ReadFile(tt.d.receipt)
				written, err2 := os.ReadFile(tt.d.copy)
				if err1 != nil || err2 != nil || string(archive) != "archive" || !bytes.Equal(written, out.Bytes()) {
					t.Errorf("receipt %q, %v; copy %s, %v, want what was printed", archive, err1, written, err2)
				}
				for file, want := range map[string]os.FileMode{tt.d.receipt: 0o600, tt.d.copy: 0o600} {
					if info, err := os.Stat(file); err != nil || info.Mode().Perm() != want {
						t.Errorf("%s: mode %v, %v, want %v", file, info.Mode(), err, want)
					}
				}
			}
		})
	}
}

// closed is an output that takes nothing.
type closed struct{}

func (closed) Write([]byte) (int, error) { return 0, os.ErrClosed }

// TestAnAnswerThatCannotBePrintedIsNoSuccess.
func TestAnAnswerThatCannotBePrintedIsNoSuccess(t *testing.T) {
	q, a := partialResult(t)
	cmd := &cobra.Command{}
	cmd.SetOut(closed{})
	cmd.SetContext(t.Context())
	setup := &nodeconfig.Setup{Node: &config.Node{}, Globals: cli.Globals{Output: cli.CSV}}
	if err := (&delivery{}).deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) { return a, nil }); !errors.Is(err, os.ErrClosed) {
		t.Errorf("deliver = %v, want %v", err, os.ErrClosed)
	}
}

func TestListMarksIndividualLevelQueries(t *testing.T) {
	for _, individual := range []bool{false, true} {
		k := querier.StoredQuery{Read: true, Individual: individual, Record: &record.Query{Cohort: "ward-a"}}
		must.Equal(t, historyEntry(&querier.Querier{}, k).Marking, cli.Mark(individual))
	}
}

func TestSubjectNeedsAValue(t *testing.T) {
	for subject, want := range map[string]string{"12345": "", "urn:oid:1.2|": "--subject urn:oid:1.2|: has no value; try 'urn:oid:1.2|12345'"} {
		must.Equal(t, (&delivery{report: "x.json", subject: subject}).checkFlags(), want)
	}
}

// TestReportFormatFollowsTheExtension checks each of the three documents by its first bytes.
func TestReportFormatFollowsTheExtension(t *testing.T) {
	q, a := partialResult(t)
	for path, want := range map[string]string{"x.html": "<!doctype html>", "x.CSV": "name,value,unit,remark", "x.json": "{\n  \"resourcetype\": \"bundle\""} {
		data := testkit.Written(t, renderReport(path, "", q.ReportInput(a)))
		if !strings.HasPrefix(strings.ToLower(string(data)), want) {
			t.Errorf("%s begins with %.40q, want %q", path, data, want)
		}
	}
}

// TestRefusedPage checks that the page for a failed verification has no figure that could be taken
// for a result.
func TestRefusedPage(t *testing.T) {
	q, a := partialResult(t)
	cause := &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: share of server/s2 rejected (leaf 41236)", Cause: "proof does not verify", Next: "statnet status"}
	data := string(testkit.Written(t, renderFailure("x.html", q.ID, a.Ask, cause)))
	if !strings.Contains(data, "No result: a check failed") || !strings.Contains(data, "leaf 41236") {
		t.Fatalf("the page is %.200s", data)
	}
	body := data[strings.Index(data, "<body>"):]
	body = regexp.MustCompile(`(?s)<section class="check ident".*?</section>`).ReplaceAllString(body, "")
	body = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(body, "")
	if digit := regexp.MustCompile(`.{0,30}[0-9].{0,30}`).FindString(body); digit != "" {
		t.Errorf("outside what names the failure stands %q", digit)
	}
	for _, file := range []string{"x.csv", "x.json"} {
		if got := renderFailure(file, q.ID, a.Ask, cause); got != nil {
			t.Errorf("%s about a failed check", file)
		}
	}
	if got := renderFailure("x.html", q.ID, a.Ask, errors.New("no network")); got != nil {
		t.Error("a page about a query that nobody answered")
	}
}

// TestProgressLine checks each state of the line, and that later output starts on a new line.
func TestProgressLine(t *testing.T) {
	var b bytes.Buffer
	show, end := progressLine(&b)
	line := func(want string) {
		t.Helper()
		if got := b.String()[strings.LastIndex(b.String(), "\033[K")+3:]; got != want {
			t.Errorf("the line is %q, want %q", got, want)
		}
	}
	show(querier.Progress{Stage: querier.Registered})
	show(querier.Progress{Stage: querier.Answering, Asked: 3})
	line("registered → asked 3")
	show(querier.Progress{Stage: querier.Decrypting, Asked: 3, Added: 2})
	line("registered → aggregated 2/3 → decrypting")
	show(querier.Progress{Stage: querier.Closed, Asked: 3, Added: 2})
	line("registered → aggregated 2/3 → decrypting → co-signed\n")
	end() // there is no line to leave any more
	show(querier.Progress{Stage: querier.Replanning, Asked: 3})
	line("registered → asked 3 → applying disclosure control") // the retry overwrites this line
	b.Reset()
	show(querier.Progress{Stage: querier.Registered})
	end()
	if got, want := b.String(), "\r\033[Kregistered\n"; got != want {
		t.Errorf("interrupted = %q, want %q", got, want)
	}
}

func TestTheLastCohortAppliesWithAWarning(t *testing.T) {
	testkit.At(t, time.Date(2026, 12, 22, 9, 0, 0, 0, time.UTC), func(t *testing.T) {
		w := wardtest.Write(t, provision.Spec{Gateways: 2, Patients: 5, Servers: 1, Verifiers: 1, Addresses: wardtest.Addresses(t, 1, 1)})
		for first, warns := range map[string]bool{"treated": true, "all": false} {
			out, said, err := wardtest.Type(t.Context(), Command(), "--config", filepath.Join(w.Dir, "dr-a", "node.yaml"), "--dry-run", "--offline",
				"--stat", "mean", "--window", "1h", "--output", "json", "--cohort", first, "--cohort", "all")
			must.OK(t, err)
			must.Contains(t, out, `"cohort": "all"`)
			must.Equal(t, strings.Contains(said, "warning: only the last --cohort applies, so this query ignores "+first), warns)
		}
	})
}

func TestOmittedTimeIsNamed(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 11, 30, 0, time.UTC)
	q, result := partialResult(t)
	result.Incomplete = false
	setup := &nodeconfig.Setup{Node: &config.Node{}, Globals: cli.Globals{Output: cli.JSON}}
	for name, tt := range map[string]struct{ window, from, to, want string }{
		"a length":         {window: "24h"},
		"an odd length":    {from: "17m", to: "now"},
		"a whole day":      {window: "yesterday"},
		"whole epochs":     {from: "8:00", to: "8:10"},
		"the last minutes": {from: "8:00", to: "8:09", want: "22 Dec 08:05 to 08:09 UTC"},
		"both ends":        {from: "7:58", to: "8:09", want: "22 Dec 07:58 to 08:00 UTC and 22 Dec 08:05 to 08:09 UTC"},
		"the present":      {from: "8:00", want: "22 Dec 12:05:00 to 12:11:30 UTC"},
		"the future":       {from: "8:00", to: "2026-12-23 08:00", want: "22 Dec 12:05:00 to 12:11:30 UTC"},
	} {
		t.Run(name, func(t *testing.T) {
			f := &flags{stat: "mean", signal: "rr", window: tt.window, from: tt.from, to: tt.to, timeout: defaultTimeout}
			ask, err := f.parse(now)
			must.OK(t, err)
			f.typed = f.typedPeriod(ask, now)
			result.Window, err = querier.Snap(ask.From, ask.To, now)
			must.OK(t, err)
			var said strings.Builder
			cmd := &cobra.Command{}
			cmd.SetOut(io.Discard)
			cmd.SetErr(&said)
			must.OK(t, f.deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) { return result, nil }))
			if tt.want != "" {
				tt.want = "warning: the window was rounded, so the result leaves out " + tt.want + "\n"
			}
			must.Equal(t, said.String(), tt.want)
		})
	}
}

func TestATableNamesOmittedTimeOnce(t *testing.T) {
	q, result := partialResult(t)
	result.Incomplete = false
	d := delivery{typed: stat.Period{From: time.Unix(result.Window.From-120, 0), To: time.Unix(result.Window.To, 0)}}
	var out, errs strings.Builder
	cmd := &cobra.Command{}
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	setup := &nodeconfig.Setup{Node: &config.Node{}, Globals: cli.Globals{Output: cli.Table}}
	must.OK(t, d.deliver(cmd, q, setup, func(context.Context) (*querier.Result, error) { return result, nil }))
	must.Contains(t, out.String(), "the window was rounded")
	must.Equal(t, errs.String(), "")
}

func TestOnlyALengthMayMoveBackToWholeDays(t *testing.T) {
	now := time.Date(2027, 1, 5, 17, 0, 0, 0, time.UTC)
	for form, want := range map[Form]bool{{Window: "24h"}: true, {From: "2d"}: true, {Window: "yesterday"}: false, {From: "48h", To: "24h"}: false} {
		form.Statistic, form.Signal = "variance", "rr"
		ask, err := form.Ask(now)
		must.OK(t, err)
		must.Equal(t, ask.EndsNow, want)
	}
}
