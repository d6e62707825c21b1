//go:build e2e

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"statnet/test/harness"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/program"
	"statnet/test/testkit"
)

const (
	gateways        = 3
	patients        = 9
	rowsPerGateway  = 302_400
	rowsPerPatient  = rowsPerGateway * gateways / patients
	meanRR          = 1000 // ms, so the rows of a patient span 28 hours
	queries         = 11   // to each network
	preparationTime = 90 * time.Minute
)

// timed holds the fields of statnet.query.v1 that the benchmark reads.
type timed struct {
	Window       struct{ From, To time.Time }
	Beats        int64
	Timing       map[string]int64 `json:"timing_ms"`
	Verification struct{ Status, Proofs string }
}

// prepared is a kept cluster whose past is committed and proven, and the window
// that its demo asked about.
type prepared struct {
	dir   string
	build string
	First timed         // the demo's own query
	Took  time.Duration // of the whole demo: start, key generation, proofs, query
}

// BenchmarkRows runs one query on two networks of nine patients: one with the
// demo's half hour of heartbeats, one with 302,400 rows behind each gateway. It
// prints the phases of both, and fails if the large one takes half as long again
// as the small one: the time must not depend on the rows. On two cores of an EPYC, the cores are idle
// for 4 % of a query, and field multiplications take almost half of it.
//
// Committing the large past takes 1,008 epoch proofs per gateway, a few
// minutes on two cores. It is kept in $STATNET_BENCH_DIR, if that is set, so that a second
// run only queries; the policy's limit on repeated queries refuses a third. Stored networks are good
// for a week, after which a ledger takes no more heartbeats of that age. If $STATNET_BENCH_BASELINE
// names another binary, that one gets two networks with the same data.
func BenchmarkRows(b *testing.B) {
	level.SkipUnlessLong(b, "minutes of proofs")
	dir := os.Getenv("STATNET_BENCH_DIR")
	if dir == "" {
		dir = b.TempDir()
	}
	pair := func(build, prefix string) []prepared {
		small := prepare(b, build, filepath.Join(dir, prefix+"half-hour"))
		large := prepare(b, build, filepath.Join(dir, prefix+"302400-rows"), lists(b, dir)...)
		if want := int64(gateways * rowsPerGateway); large.First.Beats < want-2*patients || large.First.Beats > want {
			b.Errorf("the large network answered about %d rows, want %d but for the first of each patient", large.First.Beats, want)
		}
		return []prepared{small, large}
	}
	all := pair(harness.Binary, "")
	if baseline := os.Getenv("STATNET_BENCH_BASELINE"); baseline != "" {
		all = append(all, pair(baseline, "baseline-")...)
	}
	for _, p := range all {
		harness.NewCluster(b, p.dir, p.build).Start("v1", "v2", "v3", "s1", "s2", "s3", "gw-1", "gw-2", "gw-3")
		p.ask(b) // the first proof loads the test keys
	}
	for b.Loop() {
		compare(b, all)
	}
}

// compare queries the networks in turn, so that other work on the machine hits all alike. The first
// two are this build's small and large network.
func compare(b *testing.B, all []prepared) {
	results := make([][]timed, len(all))
	for range queries {
		for i, p := range all {
			results[i] = append(results[i], p.ask(b))
		}
	}
	for i, p := range all {
		fmt.Printf("\n%s: %d rows, first result after %s, medians of %d\n", filepath.Base(filepath.Dir(p.dir)), p.First.Beats, p.Took.Round(time.Second), queries)
		for _, phase := range []string{"register", "answer", "open", "total", "command"} {
			fmt.Printf("%-10s %6d ms (%d to %d)\n", phase, median(results[i], phase), least(results[i], phase), most(results[i], phase))
		}
	}
	if a, c := median(results[0], "total"), median(results[1], "total"); 2*c > 3*a {
		b.Errorf("a query takes %d ms with 302,400 rows behind each gateway and %d ms with half an hour: not flat", c, a)
	}
}

// prepare runs a demo that keeps its cluster, unless an earlier run did.
func prepare(b *testing.B, build, dir string, more ...string) prepared {
	b.Helper()
	p := prepared{dir: filepath.Join(dir, "cluster"), build: build}
	record := filepath.Join(dir, "prepared.json")
	if text, err := os.ReadFile(record); err == nil {
		kept := harness.Decode[prepared](b, string(text))
		return prepared{p.dir, build, kept.First, kept.Took}
	}
	must.OK(b, errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)))
	begun := time.Now()
	out, errs, code := program.Run(preparationTime, build, append([]string{"demo", "--keep", p.dir, "--stat", "variance", "--output", "json"}, more...)...)
	if code != 0 {
		b.Fatalf("demo = %d\n%s", code, errs)
	}
	p.Took = time.Since(begun)
	p.First = harness.Decode[timed](b, out)
	text, err := json.Marshal(p)
	must.OK(b, err)
	testkit.Write(b, record, text)
	return p
}

// lists writes nine lists of intervals and returns the demo's flags for them.
func lists(b *testing.B, dir string) (flags []string) {
	for p := range patients {
		flags = append(flags, "--rr", testkit.Write(b, filepath.Join(dir, fmt.Sprintf("patient-%d.csv", p+1)), listOf(p)))
	}
	return flags
}

// listOf returns the intervals of one synthetic patient at 60 beats a minute.
func listOf(patient int) []byte {
	list := []byte(harness.ListHead)
	r, at := rand.New(rand.NewPCG(uint64(patient), 0)), 0
	for range rowsPerPatient {
		rr := meanRR - 60 + r.IntN(121)
		at += rr
		list = fmt.Appendf(list, "%d,%d\n", at, rr)
	}
	return list
}

// ask queries the same window as the demo's own query. It adds the phase "command", which is the life of the process.
func (p prepared) ask(b *testing.B) timed {
	b.Helper()
	begun := time.Now()
	out, errs, code := program.Run(preparationTime, p.build, "query", "--config", filepath.Join(p.dir, "dr-a", "node.yaml"), "--stat", "variance", "--output", "json",
		"--from", p.First.Window.From.Format(time.RFC3339), "--to", p.First.Window.To.Format(time.RFC3339))
	if code != 0 {
		b.Fatalf("query = %d\n%s", code, errs)
	}
	a := harness.Decode[timed](b, out)
	a.Timing["command"] = time.Since(begun).Milliseconds()
	if a.Verification.Status != "verified" || a.Verification.Proofs != "full" || a.Beats != p.First.Beats {
		b.Fatalf("answer = %+v, want %d beats, verified", a, p.First.Beats)
	}
	return a
}

func times(of []timed, phase string) (ms []int64) {
	for _, a := range of {
		ms = append(ms, a.Timing[phase])
	}
	slices.Sort(ms)
	return ms
}

func median(of []timed, phase string) int64 { return times(of, phase)[len(of)/2] }
func least(of []timed, phase string) int64  { return times(of, phase)[0] }
func most(of []timed, phase string) int64   { return times(of, phase)[len(of)-1] }
