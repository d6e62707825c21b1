package years

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// checksEveryPage is the last release whose start read the whole ledger.
const checksEveryPage = "d9791532"

// BenchmarkStartBesideTheRelease runs [BenchmarkStart] for day 365, here and in the tree of a release.
func BenchmarkStartBesideTheRelease(b *testing.B) {
	level.SkipUnlessLong(b, "a year of ledger in two builds")
	tree := b.TempDir()
	archive := filepath.Join(tree, "source.tar")
	run(b, "../..", testkit.NeedProgram(b, "git"), "archive", "--output", archive, checksEveryPage)
	run(b, tree, "tar", "-x", "-f", archive)
	there := filepath.Join(tree, "test", "years")
	must.OK(b, os.Mkdir(there, 0o700))
	for _, file := range []string{"home_test.go", "cost_linux_test.go"} {
		testkit.Write(b, filepath.Join(there, file), testkit.Read(b, file))
	}
	b.Setenv("DAY", "365")
	released, now := measureStart(b, there), measureStart(b, ".")
	for _, unit := range []string{"cpu-s", "MB-read", "MB-heap"} {
		b.ReportMetric(now[unit], unit)
		b.ReportMetric(released[unit], unit+"-"+checksEveryPage)
	}
}

// measureStart returns the metrics of [BenchmarkStart] in a folder, by unit.
func measureStart(b *testing.B, dir string) map[string]float64 {
	out := run(b, dir, "go", "test", "-run=^$", "-bench=^BenchmarkStart$", "-benchtime=10x", "-timeout=1h")
	metrics, fields := map[string]float64{}, strings.Fields(out)
	for i := 1; i < len(fields); i++ {
		if value, err := strconv.ParseFloat(fields[i-1], 64); err == nil {
			metrics[fields[i]] = value
		}
	}
	if metrics["cpu-s"] == 0 {
		b.Fatalf("the benchmark in %s reported no time:\n%s", dir, out)
	}
	return metrics
}

func run(b *testing.B, dir, name string, args ...string) string {
	cmd := exec.CommandContext(b.Context(), name, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}
