package demo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/roles/operator/fleet"
	"statnet/roles/operator/provision"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/wardtest"
)

// demo runs `statnet demo` with this test's binary as statnet.
func demo(ctx context.Context, t *testing.T, as string, args ...string) (out, errs string, err error) {
	t.Helper()
	t.Setenv(program.ActsAs, as)
	cmd := Command()
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.Flags().Bool(cli.FlagQuiet, false, "")
	var o, e bytes.Buffer
	cmd.SetOut(&o)
	cmd.SetErr(&e)
	cmd.SetArgs(append([]string{"--proofs=false"}, args...))
	err = cmd.ExecuteContext(ctx)
	return o.String(), e.String(), err
}

// TestDemo checks that the demo starts every node, passes its flags to the
// query and returns the query's exit code.
func TestDemo(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cluster")
	out, errs, err := demo(t.Context(), t, "3", "--stat", "mean", "--patient", "p-0002", "--keep", dir)
	if e := (*cli.Error)(nil); !errors.As(err, &e) || e.Code != cli.Partial || !e.Reported {
		t.Fatalf("demo = %v, want exit code 3 and nothing more to say\n%s", err, errs)
	}
	if !strings.HasPrefix(out, "query --config "+filepath.Join(dir, "dr-a", "node.yaml")) || !strings.Contains(out, "--stat mean") || !strings.Contains(out, "--patient p-0002") {
		t.Errorf("asked %q", out)
	}
	for _, want := range []string{"cluster written: 9 synthetic patches on 3 gateways", "verifiers, with a cosigned ledger: 3 ready", "servers, with a threshold encryption key: 3 ready",
		"gateways, with their patients' heartbeats: 3 ready", "dr-a sends a query", "kept in " + dir} {
		if !strings.Contains(errs, want) {
			t.Errorf("does not say %q:\n%s", want, errs)
		}
	}
	logs, err := filepath.Glob(filepath.Join(dir, "logs", "*.log"))
	if err != nil || len(logs) != 9 {
		t.Errorf("logs of %v, %v; want those of 9 nodes", logs, err)
	}
	if _, _, err := demo(t.Context(), t, "0", "--keep", dir); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), "must be absent or an empty directory") {
		t.Errorf("into a directory with files: %v, want exit code 2", err)
	}
	if _, _, err := demo(t.Context(), t, "0", "--keep", logs[0]); cli.CodeOf(err) != cli.Usage {
		t.Errorf("into a file: %v, want exit code 2", err)
	}
}

// TestNobodyReads checks that the demo stops all nodes when its output is
// closed, as in statnet demo | head.
func TestNobodyReads(t *testing.T) {
	level.SkipIfQuick(t)
	r, w, err := os.Pipe()
	must.OK(t, err)
	r.Close()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "demo", "--proofs=false")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), program.ActsAs+"=0"), w, w
	err = cmd.Run()
	w.Close()
	if !cmd.ProcessState.Exited() {
		t.Errorf("it was killed: %v", err)
	}
}

// TestDemoFails checks that the demo reports the cause of a failure unless the
// query already has.
func TestDemoFails(t *testing.T) {
	level.SkipIfQuick(t)
	t.Setenv("TMPDIR", t.TempDir())
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, tt := range []struct {
		name, as string
		ctx      context.Context
		code     cli.Code
		told     bool
		says     string
	}{
		{"a query that finds nobody", "refused 7", t.Context(), cli.Unavailable, true, ""},
		{"a node that ends", "fails", t.Context(), cli.Unavailable, false, "the network did not start"},
		{"interrupted", "0", over, cli.Interrupted, false, "context canceled"},
	} {
		_, errs, err := demo(tt.ctx, t, tt.as, "--quiet")
		var e *cli.Error
		if cli.CodeOf(err) != tt.code || errors.As(err, &e) && e.Reported != tt.told || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: %v, want exit code %d and %q", tt.name, err, tt.code, tt.says)
		}
		if strings.TrimPrefix(errs, "asked\n") != "" { // the line that the query prints
			t.Errorf("%s: --quiet says %q", tt.name, errs)
		}
	}
	if left, err := os.ReadDir(os.Getenv("TMPDIR")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// sayings collects the demo's progress lines from now on.
func (d *Demo) sayings() *strings.Builder {
	var said strings.Builder
	d.Progress = func(format string, args ...any) { fmt.Fprintf(&said, format+"\n", args...) }
	return &said
}

// written is a demonstration whose cluster is written and whose binary is this test's.
func written(t *testing.T, as string) (*Demo, *provision.Written) {
	t.Helper()
	t.Setenv(program.ActsAs, as)
	w := wardtest.Small(t, provision.Spec{Gateways: 2, Patients: 4}).Written
	return &Demo{Binary: os.Args[0], Dir: w.Dir, Now: func() time.Time { return time.Unix(1_795_000_200, 0) },
		Plan: Synthetic(time.Hour, false, time.Unix(1_795_000_200, 0)), Out: new(bytes.Buffer), Err: new(bytes.Buffer),
		Progress: func(string, ...any) {}}, w
}

// TestNowhereToWrite: every folder that cannot be made ends the demonstration.
func TestNowhereToWrite(t *testing.T) {
	d, w := written(t, "0")
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "absent"))
	if _, code, err := d.queryWithCopy(t.Context(), w); code != cli.Unexpected || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("askCopied = %d, %v", code, err)
	}
	if code, err := d.dryRun(t.Context(), d.Plan.Spec); code != cli.Unexpected || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("rehearse = %d, %v", code, err)
	}
	if _, _, err := demo(t.Context(), t, "0"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("demo = %v", err)
	}
}

// TestCheatNeedsItsLedger checks that a trial runs its query, after an earlier
// one if the cheat needs it, and reports a ledger that cannot be read.
func TestCheatNeedsItsLedger(t *testing.T) {
	level.SkipIfQuick(t)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, tt := range []struct {
		cheat string
		asked int
	}{{"gw-1=value", 1}, {"gw-1=replay", 2}, {"s1=drop", 1}} {
		d, w := written(t, "0")
		d.Trial = &trial{Cheat: cheatOf(t, tt.cheat)}
		if l, err := readLedger(over, w, d.Trial); err != nil || l.query != nil || len(l.lines) > 0 {
			t.Errorf("%s: a ledger with its first record alone: %+v, %v", tt.cheat, l, err)
		}
		var says []string
		d.Progress = func(format string, _ ...any) { says = append(says, format) }
		must.OK(t, os.Remove(filepath.Join(w.Dir, "dr-a", "record.key")))
		code, err := d.runTrial(t.Context(), &fleet.Fleet{LogDir: t.TempDir()}, w)
		if code != cli.Unexpected || err == nil || !strings.Contains(err.Error(), "demo --cheat "+tt.cheat+": read the ledger") {
			t.Errorf("%s: %d, %v; want that the ledger was not read", tt.cheat, code, err)
		}
		out, errs := d.Out.(*bytes.Buffer).String(), d.Err.(*bytes.Buffer).String()
		if len(says) != tt.asked || strings.Count(out, "query") != 1 || strings.Count(errs, "asked\n") != 1 {
			t.Errorf("%s: %q, the doctor sees %q and %q; want one query of %d", tt.cheat, says, out, errs, tt.asked)
		}
		d.Binary = "absent"
		if code, err := d.runTrial(t.Context(), &fleet.Fleet{}, w); code != cli.Unexpected || err == nil || !strings.Contains(err.Error(), "run the query") {
			t.Errorf("%s without a program: %d, %v", tt.cheat, code, err)
		}
	}
}
