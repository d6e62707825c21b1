//go:build e2e && linux

package up

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkDayOfCSV reports the CPU seconds of all processes for a day of synthetic ECG at 360 Hz, in a
// table of times and samples: for `ecg hrv`, for `config validate` of a study with that file, and for
// the study's first and second `up` without proofs. If $STATNET_BENCH_BASELINE names another binary,
// that one does the same.
func BenchmarkDayOfCSV(b *testing.B) {
	level.SkipUnlessLong(b, "writes and reads 450 MB")
	table := writeDayOfCSV(b)
	gateway := fmt.Sprintf("{id: gw-1, patches: [{id: patch-1, patient: %s, source: {kind: wfdb, file: day.csv}}]}", harness.PatientID(0))
	text := studyYAML([]string{gateway}, []string{harness.PatientID(0)}) + "proofs: manual\n"
	text = strings.Replace(text, "min_cohort: 3, grain: 5m, purpose: clinical", "min_cohort: 10, grain: 24h, purpose: research", 1)
	file := testkit.Write(b, filepath.Join(filepath.Dir(table), "study.yaml"), text)
	for _, build := range benchedBuilds() {
		b.Run(build.name, func(b *testing.B) {
			for b.Loop() {
				w := newHomeWard(b)
				w.Fleet.Binary, w.Reading = build.binary, studyLimit
				measure := func(step string, do func()) {
					before := childrenCPU(b)
					do()
					b.ReportMetric((childrenCPU(b) - before).Seconds(), step+"-cpu-s")
				}
				start := func() {
					w.up("-f", file, "--base-port", fmt.Sprint(w.base))
					w.says("have caught up")
					w.Stop()
				}
				measure("hrv", func() { w.run("ecg", "hrv", table) })
				measure("validate", func() { w.run("config", "validate", file) })
				measure("first-up", start)
				measure("later-up", start)
			}
		})
	}
}

func writeDayOfCSV(b *testing.B) (path string) {
	const rateHz = 360
	heart, err := synth.New(synth.Config{RateMilliHz: rateHz * 1000, Seed: 1})
	must.OK(b, err)
	f, err := os.Create(filepath.Join(b.TempDir(), "day.csv"))
	must.OK(b, err)
	out := bufio.NewWriter(f)
	fmt.Fprintln(out, "time_s,ecg_uV")
	for i := range int(studyRecording/time.Second) * rateHz {
		fmt.Fprintf(out, "%.4f,%d\n", float64(i)/rateHz, heart.Next())
	}
	must.OK(b, out.Flush())
	must.OK(b, f.Close())
	return f.Name()
}
