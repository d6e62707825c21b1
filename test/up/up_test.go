//go:build e2e && linux

package up

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// homeWard is a ward that `statnet up` runs, and the nodes that have joined it by token.
type homeWard struct {
	*harness.Cluster // its Dir is the ward's folder "cluster"
	home             string
	base             int
	runs             int
}

func newHomeWard(t testing.TB) *homeWard {
	home := t.TempDir()
	w := &homeWard{Cluster: harness.NewCluster(t, filepath.Join(home, "cluster"), harness.Binary), home: home, base: 8000}
	w.Fleet.LogDir = home
	for ; harness.AnyPortTaken(w.base, 1, 2, 3, 4, 101, 102, 103, 104, 105, 201, 202, 203, 204, 205, 301, 302); w.base += 10 {
		if w.base > 9600 { // package fleet uses the ports from 10000
			t.Fatal("no free ports")
		}
	}
	return w
}

func (w *homeWard) address(offset int) string { return fmt.Sprintf("127.0.0.1:%d", w.base+offset) }

// process names the newest `up`, and its log.
func (w *homeWard) process() string { return fmt.Sprint("up-", w.runs) }

// up starts `statnet up` and returns its output once it is ready.
func (w *homeWard) up(args ...string) string {
	w.T.Helper()
	w.runs++
	must.OK(w.T, w.Fleet.Spawn(w.process(), append([]string{"up", "--dir", w.home}, args...)...))
	return w.says("\nready: ")
}

func (w *homeWard) says(text string) (output string) {
	w.T.Helper()
	w.WaitFor(func() error {
		if output = string(testkit.Read(w.T, filepath.Join(w.home, w.process()+".log"))); !strings.Contains(output, text) {
			return fmt.Errorf("up does not say %q:\n%s", text, output)
		}
		return nil
	})
	return output
}

// operate runs a command as the operator.
func (w *homeWard) operate(args ...string) string {
	w.T.Helper()
	out, _ := harness.Succeeds(w.T, append(args, "--config", w.File("op-1"))...)
	return strings.TrimSpace(out)
}

// enrol creates a token with the flags, and redeems it with the further ones.
func (w *homeWard) enrol(id string, flags []string, further ...string) {
	w.T.Helper()
	token := w.operate(append([]string{"token", "create", "--role", harness.Role(id), "--id", id}, flags...)...)
	w.enrolAs(harness.Binary, id, token, further...)
}

func (w *homeWard) enrolAs(build, id, token string, flags ...string) {
	w.T.Helper()
	if out, errs, code := harness.RunAs(w.T, build, append([]string{"enroll", token, "--dir", filepath.Join(w.Dir, id)}, flags...)...); code != 0 {
		w.T.Fatalf("enroll = %d\n%s%s", code, out, errs)
	}
}

// sums returns the result about a window, once it is complete.
func (w *homeWard) sums(t *testing.T, window []string) (a harness.Answer) {
	t.Helper()
	w.WaitFor(func() error {
		out, errs, code := harness.Run(t, append([]string{"query", "--config", w.File("dr-a"), "--output", "json", "--stat", "variance"}, window...)...)
		if code != 0 {
			return fmt.Errorf("query = %d\n%s%s", code, out, errs)
		}
		a = harness.Parse(t, out)
		return nil
	})
	a.Of(t, 1, 3)
	return a
}

// startTrial creates a synthetic ward, and returns the arguments of the query that `up` prints.
func (w *homeWard) startTrial(flags ...string) []string {
	w.T.Helper()
	out := w.up(append([]string{"--synthetic", "--base-port", fmt.Sprint(w.base)}, flags...)...)
	printed := regexp.MustCompile(`statnet (query --stat variance --window 24h.*)`).FindStringSubmatch(out)
	if printed == nil {
		w.T.Fatalf("up prints no query:\n%s", out)
	}
	return strings.Fields(printed[1])
}

// TestATrialAnswersThePrintedQuery runs that query at once, and expects a whole day, with findings in its last hour.
func TestATrialAnswersThePrintedQuery(t *testing.T) {
	w := newHomeWard(t)
	out, _ := harness.Succeeds(t, w.startTrial("--proofs=false")...)
	for _, want := range []string{`recorded +100 % of the window`, `patients +4\n`, `gateways +2 of 2`, `installation +All servers run on one computer`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the result lacks %q:\n%s", want, out)
		}
	}
	out, _ = harness.Succeeds(t, "query", "--stat", "course", "--window", "1h", "--ecg", "--config", w.File("dr-a"))
	for _, want := range []string{`(?m)^p-0002 +look `, `(?m)^p-0003 +look `, `event +Pause`, `event +Suspected AF`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the last hour lacks %q:\n%s", want, out)
		}
	}
}

// typeIn runs a command line in a folder, and checks its exit code.
func typeIn(t *testing.T, dir, line string, code int) (stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	cmd := (&reader{t: t, dir: dir}).command(line)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s: %v, want exit code %d\n%s%s", line, err, code, &out, &errs)
	}
	return out.String(), errs.String()
}

// TestOnlyATrialQueriesWithoutConfig types one query in the ward's folder while the trial becomes a real ward, and
// follows the remedy of each refusal.
func TestOnlyATrialQueriesWithoutConfig(t *testing.T) {
	const query = "statnet query --output json --stat variance --window 1h"
	w := newHomeWard(t)
	w.startTrial("--proofs=false")
	remedy := func(line string, code int) string {
		t.Helper()
		_, errs := typeIn(t, w.home, line, code)
		_, next, _ := strings.Cut(errs, "\nnext:  ")
		return strings.TrimSpace(next)
	}
	out, errs := typeIn(t, w.home, query, 0)
	must.Equal(t, errs, "as dr-a\n")
	harness.Parse(t, out).Of(t, 2, 4)

	const asDoctor = query + " --config cluster/dr-a/node.yaml"
	must.Equal(t, remedy("env STATNET_CONFIG=operator/node.yaml "+query, 2), asDoctor)
	must.Equal(t, remedy(query+" --config operator/node.yaml", 2), "statnet config show operator/node.yaml --origin")

	w.enrol("gw-3", []string{"--patients", "p-0009"})
	w.operate("roster", "approve", "gw-3", "--yes", "--officer-key", filepath.Join(w.Dir, "officers", "dpo-1.key"))
	must.Equal(t, remedy(query, 2), asDoctor)
	typeIn(t, w.home, asDoctor+" --patient p-0001", 0)

	token := w.operate("token", "create", "--role", "querier", "--id", "dr-a")
	harness.Succeeds(t, "enroll", token, "--dir", filepath.Join(t.TempDir(), "dr-a"))
	w.operate("roster", "approve", "dr-a", "--yes")
	must.Equal(t, remedy(query, 2), "run it on dr-a's computer")

	w.Fleet.Stop(w.process())
	must.Equal(t, remedy(query, 7), "statnet up --dir .")
}

// join enrols gw-1 with three synthetic patients and an hour of history, and starts it. The gateway runs the given build.
func (w *homeWard) join(build string, officer []string) {
	w.T.Helper()
	token := w.operate("token", "create", "--id", "gw-1", "--patients", "p-0001,p-0002,p-0003")
	w.enrolAs(build, "gw-1", token)
	w.operate(append([]string{"roster", "approve", "gw-1", "--doctor", "dr-a"}, officer...)...)
	patches := "patches:\n"
	for i := 1; i <= 3; i++ {
		patches += fmt.Sprintf("  - {id: patch-%d, patient: p-000%[1]d, source: {kind: synth, seed: %[1]d, history: 1h, live: true}}\n", i)
	}
	settings, _, _ := strings.Cut(string(testkit.Read(w.T, w.File("gw-1"))), "patches: []")
	testkit.Write(w.T, w.File("gw-1"), settings+patches)
	w.Replace(build, "gw-1")
	w.Fleet.Binary = harness.Binary
}

// TestDoctorPassesOnEveryRole examines each kind of node of a healthy ward, and follows the remedy for a
// node of a stopped one.
func TestDoctorPassesOnEveryRole(t *testing.T) {
	w := newHomeWard(t)
	w.startTrial("--proofs=false")
	for _, id := range []string{"v1", "s1", "gw-1", "dr-a", "op-1"} {
		if out, _ := harness.Succeeds(t, "doctor", "--config", w.File(id)); id == "v1" && !regexp.MustCompile(`OK +raft_listen`).MatchString(out) {
			t.Errorf("doctor does not recognise the Raft listener:\n%s", out)
		}
	}
	w.Fleet.Stop(w.process())
	out, _, _ := harness.Run(t, "doctor", "--config", w.File("v1"))
	remedy := regexp.MustCompile(`start the verifier: statnet (.*)`).FindStringSubmatch(out)
	if remedy == nil {
		t.Fatalf("doctor does not say how to start the verifier:\n%s", out)
	}
	w.runs++
	must.OK(t, w.Fleet.Spawn(w.process(), strings.Fields(remedy[1])...))
	w.says("\nready: ")
}

// TestAWardOnOneComputerSurvivesAndGrows starts without gateways or rules. The same window must give
// the same numbers after everything was killed, and after nodes were replaced.
func TestAWardOnOneComputerSurvivesAndGrows(t *testing.T) {
	w, stick := newHomeWard(t), testkit.PrivateDir(t)
	testkit.Write(t, filepath.Join(w.home, "ward.yaml"), "version: 1\nname: home.example\nhost: 127.0.0.1\nqueriers: [{id: dr-a}]\n")
	officer := []string{"--yes", "--officer-key", filepath.Join(stick, "dpo-1.key")}
	if out := w.up("--proofs=false", "--base-port", fmt.Sprint(w.base), "--keys-to", stick); !strings.Contains(out, "All servers run on one computer.") {
		t.Errorf("up does not say what is unprotected:\n%s", out)
	}
	harness.Ends(t, 2, "another statnet up is running", "up", "--dir", w.home)

	window, _ := harness.Latest(30 * time.Minute)
	w.join(harness.Binary, officer)
	want := w.sums(t, window)

	w.Kill(w.process(), "gw-1") // the kernel kills the children of up
	testkit.Write(t, filepath.Join(w.home, "ward.yaml"), "version: 1\nname: other.example\nhost: 127.0.0.1\n")
	if out := w.up(); !strings.Contains(out, "ward.yaml differs") || !strings.Contains(out, "ready: home.example") {
		t.Errorf("up with a changed file:\n%s", out)
	}
	if out, _, _ := harness.Run(t, "status", "--config", w.File("op-1"), "--output", "json"); !harness.Decode[*health.Cluster](t, out).HasLeader() {
		t.Errorf("up is ready before the verifiers have a leader:\n%s", out)
	}
	w.Start("gw-1")
	must.Equal(t, w.sums(t, window).Sums, want.Sums)

	w.enrol("v5", []string{"--replaces", "v4"}, "--listen", w.address(105), "--raft-listen", w.address(205))
	must.OK(t, w.Fleet.Spawn("v5", "verifier", "--config", w.File("v5")))
	harness.Ends(t, 2, "add --yes", "roster", "approve", "v5", "--local", "--config", w.File("op-1"))
	w.operate("roster", "approve", "v5", "--local", "--yes")
	w.says("verifier/v4 has left the roster")
	w.enrol("s4", []string{"--replaces", "s3"}, "--listen", w.address(4))
	w.operate(append([]string{"roster", "approve", "s4", "--local"}, officer...)...)
	w.says("server/s3 has left the roster")
	w.Start("s4")

	w.Fleet.Stop(w.process())
	if out := w.up(); !strings.Contains(out, "starting 6 nodes") || !strings.Contains(out, "2 of 3 servers run on one computer.") {
		t.Errorf("up after two replacements:\n%s", out)
	}
	must.Equal(t, w.sums(t, window).Sums, want.Sums)
}
