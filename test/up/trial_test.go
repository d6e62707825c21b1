//go:build e2e && linux

package up

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"statnet/test/harness"
	"statnet/test/must"
)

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

// TestATrial takes one trial from its first query until it has become a real ward. The subtests share it and run in
// order, because the analysis of its day of ECG costs several times as much as any of them. For the same reason, it
// does not run beside other wards.
func TestATrial(t *testing.T) {
	w := newHomeWard(t)
	printed := w.startTrial("--proofs=false")
	run := func(name string, check func(*testing.T)) {
		t.Run(name, func(sub *testing.T) {
			w.T = sub
			defer func() { w.T = t }()
			check(sub)
		})
	}
	run("the printed query has a whole day at once", func(t *testing.T) { checkPrintedQuery(t, printed) })
	run("the last hour has findings", w.checkLastHour)
	run("both watches run", w.checkBothWatches)
	run("doctor passes on every role", w.checkDoctorOnEveryRole)
	run("only a trial queries without config", w.checkQueryWithoutConfig)
}

func checkPrintedQuery(t *testing.T, query []string) {
	out, _ := harness.Succeeds(t, query...)
	for _, want := range []string{`recorded +100 % of the window`, `patients +4 \(cohort all\)\n`, `gateways +2 of 2`, `One computer's administrator could decrypt`} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the result lacks %q:\n%s", want, out)
		}
	}
}

func (w *homeWard) checkLastHour(t *testing.T) {
	out, _ := harness.Succeeds(t, "query", "--stat", "trend", "--window", "1h", "--ecg", "--config", w.File("dr-a"))
	for _, want := range []string{`(?m)^p-0002 +Pause`, `(?m)^p-0003 .*AF`} {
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

// checkQueryWithoutConfig types one query in the ward's folder while the trial becomes a real ward, and
// follows the remedy of each refusal.
func (w *homeWard) checkQueryWithoutConfig(t *testing.T) {
	const query = "statnet query --stat variance --output json --window 1h"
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
	must.Equal(t, remedy(query+" --config operator/node.yaml", 2), asDoctor)

	w.enrol("gw-3", []string{"--patients", "p-0009"})
	w.operate("roster", "approve", "gw-3", "--yes", "--officer-key", filepath.Join(w.Dir, "officers", "dpo-1.key"))
	byName := remedy(query, 2) // she may not name the new patient
	must.Equal(t, byName, query+" --patient p-0001,p-0002,p-0003,p-0004 --config cluster/dr-a/node.yaml")
	typeIn(t, w.home, byName, 0)

	token := w.operate("token", "create", "--role", "querier", "--id", "dr-a")
	harness.Succeeds(t, "enroll", token, "--dir", filepath.Join(t.TempDir(), "dr-a"))
	w.operate("roster", "approve", "dr-a", "--yes")
	must.Equal(t, remedy(query, 2), "run it on dr-a's computer")

	w.Fleet.Stop(w.process())
	must.Equal(t, remedy(query, 7), "statnet up --dir .")
}

// checkDoctorOnEveryRole examines each kind of node of a healthy ward, and follows the remedy for a
// node of a stopped one.
func (w *homeWard) checkDoctorOnEveryRole(t *testing.T) {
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
