//go:build e2e && linux

package up

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/roles/node/health"
	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// BenchmarkNewWard reports the CPU time of all processes from `up` until a real ward has proofs in force, and
// until a trial has given a whole verified result of its printed query. The polls of status are included. If
// $STATNET_BENCH_BASELINE names another binary, that one runs both wards, too.
func BenchmarkNewWard(b *testing.B) {
	level.SkipUnlessLong(b, "proof keys of full size")
	for _, build := range benchedBuilds() {
		b.Run("empty/"+build.name, func(b *testing.B) { measureWard(b, build.binary, startEmptyWard) })
		b.Run("trial/"+build.name, func(b *testing.B) { measureWard(b, build.binary, queryTrial) })
	}
}

type benchedBuild struct{ name, binary string }

// benchedBuilds returns this build, and the binary that $STATNET_BENCH_BASELINE names, if any.
func benchedBuilds() []benchedBuild {
	builds := []benchedBuild{{"this", harness.Binary}}
	if baseline := os.Getenv("STATNET_BENCH_BASELINE"); baseline != "" {
		builds = append(builds, benchedBuild{"baseline", baseline})
	}
	return builds
}

func measureWard(b *testing.B, build string, use func(*homeWard)) {
	before := childrenCPU(b)
	for b.Loop() {
		w := newHomeWard(b)
		w.Fleet.Binary = build
		use(w)
		w.Stop()
	}
	b.ReportMetric((childrenCPU(b)-before).Seconds()/float64(b.N), "cpu-s/op")
}

// childrenCPU returns the CPU time of the descendants that have ended.
func childrenCPU(b testing.TB) time.Duration {
	var used syscall.Rusage
	must.OK(b, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func startEmptyWard(w *homeWard) {
	testkit.Write(w.T, filepath.Join(w.home, "ward.yaml"), "version: 1\nname: home.example\nhost: 127.0.0.1\nqueriers: [{id: dr-a}]\n")
	w.up("--base-port", fmt.Sprint(w.base))
	w.awaitStatus(func(s health.Cluster) bool { return s.Proofs == "full" })
}

func queryTrial(w *homeWard) {
	_, to := harness.Latest(time.Hour)
	query := w.startTrial()
	w.awaitStatus(func(s health.Cluster) bool { return s.Proofs == "full" && !hasGatewayBehind(s, to) })
	if out, errs, code := harness.RunAs(w.T, w.Fleet.Binary, query...); code != 0 || !strings.Contains(out, "\nverified ") {
		w.T.Fatalf("query = %d, want a whole verified result\n%s%s", code, out, errs)
	}
}
