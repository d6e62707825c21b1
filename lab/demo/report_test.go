package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"statnet/config"
	"statnet/ecg/file"
	"statnet/ecg/wfdb"
	"statnet/internal/cli"
	"statnet/lab/radio/patch"
	"statnet/test/must"
)

// TestReport checks the lines that describe a trial's attempts, findings and
// outcome.
func TestReport(t *testing.T) {
	partner, errs := cheatOf(t, "gw-1=value"), new(bytes.Buffer)
	d := &Demo{Err: errs, Trial: &trial{Cheat: cheatOf(t, "v1=approve-all"), partner: &partner}}
	d.printTrial([]string{"a false sum: accepted"}, &findings{lines: []string{"leaf 7: EVIDENCE"}}, cli.Partial, comparison{summary: "correct: as stored"})
	for _, want := range []string{
		"\ncheater   v1 (approve-all): " + d.Trial.Kind.Attempt + "\ncheater   gw-1 (value): " + partner.Kind.Attempt + "\n",
		"\ntried     a false sum: accepted\nledger    leaf 7: EVIDENCE\nby design " + d.Trial.Kind.Noticed + "\nquerier   " + d.Trial.Kind.Doctor + "\n",
		"\nexit code 3: ", "\nresult    correct: as stored\n",
	} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("does not say %q:\n%s", want, errs)
		}
	}
	errs.Reset()
	d.printTrial(nil, &findings{}, cli.OK, comparison{})
	if !strings.Contains(errs.String(), "\nledger    nothing: every attempt was refused") {
		t.Errorf("of an empty ledger:\n%s", errs)
	}
}

// TestWhoIsStartedHow checks that only the cheater and its partner run under
// `statnet cheat`, and that other nodes start unchanged.
func TestWhoIsStartedHow(t *testing.T) {
	partner := cheatOf(t, "gw-1=value")
	cheats := (&trial{Cheat: cheatOf(t, "v1=approve-all"), partner: &partner}).launch
	for _, tt := range []struct {
		name   string
		launch func(string, *exec.Cmd) error
		want   []string
	}{
		{"v1", cheats, []string{"cheat", "v1=approve-all", "--config", "f"}},
		{"gw-1", cheats, []string{"cheat", "gw-1=value", "--config", "f"}},
		{"v2", cheats, []string{"role", "--config", "f"}},
		{"v1", (&Radio{}).launch, []string{"role", "--config", "f"}},
	} {
		cmd := exec.Command("true", "role", "--config", "f")
		must.OK(t, tt.launch(tt.name, cmd))
		if err := cmd.Wait(); err != nil || !slices.Equal(cmd.Args[1:], tt.want) {
			t.Errorf("%s: %q, %v; want %q", tt.name, cmd.Args, err, tt.want)
		}
	}
}

// TestQueryWindow: `statnet query` is asked about the plan's window, in UTC.
func TestQueryWindow(t *testing.T) {
	d, w := written(t, "0")
	d.Plan.From, d.Plan.To = at(t, "12:00:00"), at(t, "12:30:00")
	d.Query = []string{"--stat", "mean"}
	if code, err := d.runMainQuery(t.Context(), w); err != nil || code != cli.OK {
		t.Fatalf("ask = %d, %v", code, err)
	}
	want := fmt.Sprintf("query --config %s --from 2026-11-18T12:00:00Z --to 2026-11-18T12:30:00Z --stat mean\n", filepath.Join(w.Dir, "dr-a", "node.yaml"))
	if got := d.Out.(*bytes.Buffer).String(); got != want {
		t.Errorf("asked %q, want %q", got, want)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if code, err := d.runMainQuery(over, w); code != cli.Interrupted || !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %d, %v", code, err)
	}
	d.Radio = &Radio{}
	if _, err := d.queryAndCompare(t.Context(), w); err == nil || !strings.Contains(err.Error(), "differs from the simulation") {
		t.Errorf("an answer about hearts that did not beat: %v", err)
	}
}

// TestReplayedRecords: a record's length decides the window, and its patch plays
// it from the window's start.
func TestReplayedRecords(t *testing.T) {
	dir := t.TempDir()
	two := wfdb.OneSignal("r", 100_000, 200, "II")
	two.Signals = append(two.Signals, two.Signals[0])
	rec, err := wfdb.NewRecord(two, [][]int32{make([]int32, 100*600), make([]int32, 100*600)})
	if err == nil {
		err = rec.Write(dir)
	}
	long := filepath.Join(dir, "long.csv")
	must.OK(t, errors.Join(err, os.WriteFile(long, []byte("time_ms,rr_ms\n800,800\n90000000000,800\n"), 0o600)))
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	f := flags{history: shortHistory, proofs: true, records: []string{filepath.Join(dir, "r")}, read: file.Options{Signal: 1}}
	_, _, err = f.plan(set, at(t, "12:33:00"))
	must.Contains(t, fmt.Sprint(err), "no result could show this doubt") // it is flat
	f.read.Content = "ecg"
	p, air, err := f.plan(set, at(t, "12:33:00"))
	if err != nil || air != nil {
		t.Fatalf("plan = %v, %v", air, err)
	}
	if !p.From.Equal(at(t, "12:20:00")) || !p.To.Equal(at(t, "12:30:00")) || p.Commitments != 2 || p.Description != "1 recording on 1 gateway" {
		t.Errorf("ten minutes: %v to %v, %d proofs, %s", p.From, p.To, p.Commitments, p.Description)
	}
	if got := p.Spec.Sources(0, "p-0001"); len(got) != 1 || got[0] != (config.Source{Kind: config.SourceWFDB, File: filepath.Join(dir, "r"), Content: "ecg", Signal: 1, Start: p.From}) {
		t.Errorf("source = %+v", got)
	}
	f = flags{history: shortHistory, proofs: true, rr: []string{long}}
	if _, _, err := f.plan(set, at(t, "12:33:00")); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "more than one query may cover") {
		t.Errorf("a list of 1,041 days: %v", err)
	}
}

// TestFlagsAndTheirDefaults pins the flags and defaults that the manual and scripts rely on.
func TestFlagsAndTheirDefaults(t *testing.T) {
	want := map[string]string{"record": "[]", "record-signal": "0", "rate": "0", "unit": "", "rr": "[]", "history": "30m", "radio": "false", "radio-kind": string(patch.Statnet), "listen": "1m",
		"cheat": "", "column": "", "content": "", "proofs": "true", "stat": "variance", "signal": "rr", "quantile": "", "bins": "", "patient": "", "keep": "", "receipt": "", "report": "", "dashboard": "false", "ecg": "false"}
	got := map[string]string{}
	Command().Flags().VisitAll(func(f *pflag.Flag) { got[f.Name] = f.DefValue })
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("flags = %v\nwant    %v", got, want)
	}
	p := Synthetic(time.Hour, false, at(t, "12:33:00"))
	must.Equal(t, p.Spec.Name, "demo.example")
	must.Equal(t, p.Spec.Servers, 3)
	must.Equal(t, p.Spec.Verifiers, 3)
	must.Equal(t, p.Description, "9 synthetic patches on 3 gateways")
}
