//go:build e2e && linux

package up

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// syncDelay is what BenchmarkQueryWaits adds to each fsync and fdatasync.
const syncDelay = 30 * time.Millisecond

// BenchmarkQueryWaits reports the wall time of a verified query with proofs, and the fsyncs that it waits for
// in a row. The ward has three gateways with one patient each, three servers and three verifiers. The count is
// the time that the query gains when strace delays each fsync of every process, divided by that delay. Both
// are medians and need idle cores; -benchtime 9x sets the number of queries. If $STATNET_BENCH_BASELINE names
// another binary, that one runs a ward, too.
func BenchmarkQueryWaits(b *testing.B) {
	level.SkipUnlessLong(b, "proof keys of full size")
	testkit.NeedProgram(b, "strace")
	for _, build := range benchedBuilds() {
		b.Run(build.name, func(b *testing.B) {
			w := newHomeWard(b)
			w.Fleet.Binary = build.binary
			query := w.startThreeGateways()
			var plain []time.Duration
			for b.Loop() {
				plain = append(plain, w.timeQuery(query))
			}
			traced := func(delay time.Duration) time.Duration {
				w.Stop()
				w.Fleet.Binary = delayingSyncs(b, build.binary, delay)
				w.up()
				w.awaitResult(query)
				var times []time.Duration
				for range plain {
					times = append(times, w.timeQuery(query))
				}
				return medianOf(times)
			}
			b.ReportMetric(medianOf(plain).Seconds(), "wall-s/op")
			b.ReportMetric(float64(traced(syncDelay)-traced(0))/float64(syncDelay), "fsyncs-in-a-row/op")
			w.Stop()
		})
	}
}

func medianOf(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}

// delayingSyncs returns a program that runs binary under strace. With -D the binary keeps the program's
// process id, and so gets its signals.
func delayingSyncs(t testing.TB, binary string, delay time.Duration) string {
	path := filepath.Join(t.TempDir(), "statnet")
	script := fmt.Sprintf("#!/bin/sh\nexec strace -D -f --seccomp-bpf -o /dev/null -e signal=none -e trace=fsync,fdatasync "+
		"-e inject=fsync,fdatasync:delay_exit=%d '%s' \"$@\"\n", delay.Microseconds(), binary)
	must.OK(t, os.WriteFile(path, []byte(script), 0o700))
	return path
}

// startThreeGateways starts a ward in which each gateway imports a quarter of an hour, and returns the query
// about all of it.
func (w *homeWard) startThreeGateways() (query []string) {
	ward := `version: 1
name: home.example
host: 127.0.0.1
verifiers: [{id: v1}, {id: v2}, {id: v3}]
queriers: [{id: dr-a}]
policy: [{querier: dr-a, statistics: [variance], signals: [rr], patients: [p1, p2, p3], min_cohort: 1, purpose: clinical}]
gateways:
`
	for i := 1; i <= 3; i++ {
		ward += fmt.Sprintf("  - {id: gw-%d, patches: [{id: file-%[1]d, patient: p%[1]d, source: {kind: wfdb, file: p%[1]d.txt}}]}\n", i)
		intervals := fmt.Sprintf("%d\n850\n870\n855\n", 830+i)
		testkit.Write(w.T, filepath.Join(w.home, fmt.Sprintf("p%d.txt", i)), "rr_ms\n"+strings.Repeat(intervals, 260))
	}
	testkit.Write(w.T, filepath.Join(w.home, "ward.yaml"), ward)
	w.up("--base-port", fmt.Sprint(w.base))
	query = strings.Fields(regexp.MustCompile(`query --stat variance.*`).FindString(w.says("have caught up")))
	w.awaitResult(query)
	return query
}

func (w *homeWard) runProvenQuery(query []string) error {
	if out, errs, code := harness.RunAs(w.T, w.Fleet.Binary, query...); code != 0 || !strings.Contains(out, "verifiers, with proofs") {
		return fmt.Errorf("query = %d, want a whole result with proofs\n%s%s", code, out, errs)
	}
	return nil
}

// awaitResult repeats a query until the nodes have started and loaded their keys.
func (w *homeWard) awaitResult(query []string) {
	w.WaitFor(func() error { return w.runProvenQuery(query) })
}

func (w *homeWard) timeQuery(query []string) time.Duration {
	start := time.Now()
	must.OK(w.T, w.runProvenQuery(query))
	return time.Since(start)
}
