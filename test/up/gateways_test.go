//go:build e2e && linux

package up

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	patientsPerGateway = 3
	timedQueries       = 11
)

// BenchmarkGateways reports the median time of the whole command for a verified variance, with 3, 10 and 30
// gateways of three patients each. If $STATNET_BENCH_BASELINE names another binary, that one gets a cluster with the
// same files. The two are queried in turn, so that other work on the machine slows both alike.
func BenchmarkGateways(b *testing.B) {
	level.SkipUnlessLong(b, "proof keys of full size")
	for _, gateways := range []int{3, 10, 30} {
		b.Run(fmt.Sprint("gateways=", gateways), func(b *testing.B) {
			file, builds := writeGateways(b, gateways), benchedBuilds()
			var queries []func() time.Duration
			for _, build := range builds {
				queries = append(queries, startGateways(b, build.binary, file, gateways*patientsPerGateway))
			}
			times := make([][]time.Duration, len(builds))
			for b.Loop() {
				for range timedQueries {
					for i, query := range queries {
						times[i] = append(times[i], query())
					}
				}
			}
			for i, own := range times {
				slices.Sort(own)
				b.ReportMetric(own[len(own)/2].Seconds(), builds[i].name+"-s/query")
				b.Logf("%s: %s to %s", builds[i].name, own[0].Round(time.Millisecond), own[len(own)-1].Round(time.Millisecond))
			}
		})
	}
}

// writeGateways writes a study in which each patient has a list of eight minutes, and returns its YAML file.
func writeGateways(b *testing.B, count int) string {
	dir := b.TempDir()
	var gateways, patients []string
	for g := range count {
		var patches []string
		for range patientsPerGateway {
			id := harness.PatientID(len(patients))
			intervals := fmt.Sprintf("%d\n810\n840\n770\n", 780+len(patients)) // a cluster refuses one recording for two patients
			testkit.Write(b, filepath.Join(dir, id+".csv"), "rr_ms\n"+strings.Repeat(intervals, 150))
			patients, patches = append(patients, id), append(patches, fmt.Sprintf("{id: %s, patient: %[1]s, source: {kind: rr, file: %[1]s.csv}}", id))
		}
		gateways = append(gateways, fmt.Sprintf("{id: gw-%d, patches: [%s]}", g+1, strings.Join(patches, ", ")))
	}
	return testkit.Write(b, filepath.Join(dir, "study.yaml"), studyYAML(gateways, patients))
}

// startGateways starts a study, and returns a function that times one query about all its patients.
func startGateways(b *testing.B, build, file string, patients int) (query func() time.Duration) {
	w := newHomeWard(b)
	w.Fleet.Binary, w.Reading = build, studyLimit
	w.up("-f", file, "--base-port", fmt.Sprint(w.base))
	args := w.printedVariance(w.says("The gateways have caught up."))
	query = func() time.Duration {
		began := time.Now()
		out := w.run(args...)
		took := time.Since(began)
		result := harness.Decode[struct {
			Patients     int
			Verification struct{ Status string }
		}](b, out)
		must.Equal(b, result.Patients, patients)
		must.Equal(b, result.Verification.Status, "verified")
		return took
	}
	query() // the nodes load their proving keys
	return query
}
