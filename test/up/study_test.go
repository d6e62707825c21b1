//go:build e2e && linux

package up

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	studyRecording = 24 * time.Hour
	studyLimit     = 3 * time.Hour // for each of the two waits for up
)

// BenchmarkStudy runs a research cluster with proofs, whose one gateway imports a day of synthetic
// ECG at 250 Hz for each of 3 or 30 patients. It queries the cohort's variance and audits that figure
// offline, and prints the time from the start of `up` to the end of each step. It fails unless the
// figure covers every beat that `ecg hrv` accepts, and the audit verifies every epoch. If
// $STATNET_BENCH_BASELINE names another binary, that one runs the same study.
func BenchmarkStudy(b *testing.B) {
	level.SkipUnlessLong(b, "proves 30 days of heartbeats")
	for _, patients := range []int{3, 30} {
		b.Run(fmt.Sprint("patients=", patients), func(b *testing.B) {
			file, accepted := writeStudy(b, patients)
			for _, build := range benchedBuilds() {
				b.Run(build.name, func(b *testing.B) {
					measureWard(b, build.binary, func(w *homeWard) { runStudy(b, w, file, patients, accepted) })
				})
			}
		})
	}
}

// writeStudy writes the recordings and their YAML file. It returns that file, and the number of
// beats that `ecg hrv` accepts.
func writeStudy(b *testing.B, size int) (file string, accepted int64) {
	dir := b.TempDir()
	var patients, patches []string
	for i := range size {
		id := harness.PatientID(i)
		record := filepath.Join(dir, id)
		harness.Succeeds(b, "ecg", "synth", "--out", record, "--seconds", fmt.Sprint(studyRecording.Seconds()),
			"--rhythm", "ectopy", "--seed", fmt.Sprint(i+1), "--start", "2027-01-01T08:00:00Z")
		out, _ := harness.Succeeds(b, "ecg", "hrv", record, "--output", "json")
		accepted += harness.Decode[struct{ Counts struct{ Accepted int64 } }](b, out).Counts.Accepted
		patients = append(patients, id)
		patches = append(patches, fmt.Sprintf("{id: patch-%d, patient: %s, source: {kind: wfdb, file: %[2]s}}", i+1, id))
	}
	gateway := fmt.Sprintf("{id: gw-1, patches: [%s]}", strings.Join(patches, ", "))
	return testkit.Write(b, filepath.Join(dir, "study.yaml"), studyYAML([]string{gateway}, patients)), accepted
}

// studyYAML returns a study whose querier may ask for the variance of all patients, and may name none.
func studyYAML(gateways, patients []string) string {
	return fmt.Sprintf(`version: 1
name: research.example
host: 127.0.0.1
verifiers: [{id: v1}, {id: v2}, {id: v3}]
queriers: [{id: dr-a}]
gateways: [%s]
cohorts: [{id: study, patients: [%s]}]
policy:
  - {querier: dr-a, statistics: [variance, rmssd], signals: [rr], cohorts: [study], min_cohort: 3, grain: 5m, purpose: clinical}
`, strings.Join(gateways, ", "), strings.Join(patients, ", "))
}

func runStudy(b *testing.B, w *homeWard, file string, patients int, accepted int64) {
	began := time.Now()
	w.Reading = studyLimit
	finish := func(step string) { fmt.Printf("%6.0f s  %s\n", time.Since(began).Seconds(), step) }

	w.up("-f", file, "--base-port", fmt.Sprint(w.base))
	finish("the cluster is ready")
	printed := w.says("The gateways have caught up.")
	finish("every epoch is proven")

	receipt, ledger := filepath.Join(w.home, "study.tar"), filepath.Join(w.home, "ledger.tar")
	out := w.run(append(w.printedVariance(printed), "--receipt", receipt, "--with-key")...)
	finish("the variance has its receipt")
	result := harness.Decode[harness.Answer](b, out)
	must.Equal(b, string(result.Beats), fmt.Sprint(accepted))

	w.run("ledger", "export", ledger, "--config", w.File("dr-a"))
	must.OK(b, exec.CommandContext(b.Context(), "tar", "-C", w.home, "-xf", ledger, "policy.txt").Run())
	w.Stop()
	finish("the ledger is exported, and the cluster has stopped")

	out = w.run("ledger", "verify", receipt,
		"--policy", filepath.Join(w.home, "policy.txt"), "--keys", filepath.Join(w.Dir, "dr-a", "proofs"))
	finish("the audit has ended")
	fmt.Printf("%s beats; the receipt has %d kB\n%s", result.Beats, len(testkit.Read(b, receipt))/1000, out)
	must.Contains(b, out, "ok  result: ", fmt.Sprintf("variance without irregular beats is %s ms2, ", result.Value), ", for cohort study")
	if got, want := auditedEpochs(b, out), patients*int(studyRecording/harness.Epoch); got < want {
		b.Errorf("the audit has verified %d epochs, want at least %d", got, want)
	}
}

// run runs a command of the ward's build, which must succeed, and returns its output.
func (w *homeWard) run(args ...string) string {
	w.T.Helper()
	out, errs, code := harness.RunAs(w.T, w.Fleet.Binary, args...)
	if code != 0 {
		w.T.Fatalf("statnet %s = %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// printedVariance returns the arguments of the query for the variance that `up` has printed, with JSON as its output.
func (w *homeWard) printedVariance(printed string) []string {
	query := withPrintedWindows([]string{"query --stat variance --cohort study --from FROM --to TO"}, printed)[0]
	return append(strings.Fields(query), "--output", "json", "--config", w.File("dr-a"))
}

// auditedEpochs returns the number of epoch proofs in the output of an audit that has verified all.
func auditedEpochs(b *testing.B, audit string) (count int) {
	const verdict = "ok  epochs: all "
	must.Contains(b, audit, verdict)
	_, rest, _ := strings.Cut(audit, verdict)
	_, err := fmt.Sscan(rest, &count)
	must.OK(b, err)
	return count
}
