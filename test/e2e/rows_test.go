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
	queries         = 7    // to each network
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
	First timed         // the demo's own query
	Took  time.Duration // of the whole demo: start, key generation, proofs, query
}

// BenchmarkRows runs one query on two networks of nine patients: one with the
// demo's half hour of heartbeats, one with 302,400 rows behind each gateway. It
// prints the phases of both, and fails if the large one takes half as long again
// as the small one: the time must not depend on the rows.
//
// Committing the large past takes 1,008 epoch proofs per gateway, a quarter of an
// hour of CPU in all. It is kept in $STATNET_BENCH_DIR, if that is set, so that a second
// run only queries; stored networks are good for a week, after which a ledger takes no
// more heartbeats of that age.
func BenchmarkRows(b *testing.B) {
	level.SkipUnlessLong(b, "ten minutes of proofs")
	dir := os.Getenv("STATNET_BENCH_DIR")
	if dir == "" {
		dir = b.TempDir()
	}
	small := prepare(b, filepath.Join(dir, "half-hour"))
	large := prepare(b, filepath.Join(dir, "302400-rows"), lists(b, dir)...)
	if want := int64(gateways * rowsPerGateway); large.First.Beats < want-2*patients || large.First.Beats > want {
		b.Errorf("the large network answered about %d rows, want %d but for the first of each patient", large.First.Beats, want)
	}
	for _, p := range []prepared{small, large} {
		newCluster(b, p.dir, binary).start("v1", "v2", "v3", "s1", "s2", "s3", "gw-1", "gw-2", "gw-3")
	}
	for b.Loop() {
		compare(b, small, large)
	}
}

// compare asks both networks in turn, so that other work on the machine hits
// both alike.
func compare(b *testing.B, small, large prepared) {
	var fast, slow []timed
	for range queries {
		fast, slow = append(fast, small.ask(b)), append(slow, large.ask(b))
	}
	fmt.Printf("\n%-34s %14s %14s\n", "median of "+fmt.Sprint(queries)+" questions", "half an hour", "302,400 rows")
	fmt.Printf("%-34s %14d %14d\n", "rows behind the three gateways", small.First.Beats, large.First.Beats)
	fmt.Printf("%-34s %14s %14s\n", "start, keys, past proven, question", small.Took.Round(time.Second), large.Took.Round(time.Second))
	for _, phase := range []string{"register", "answer", "open", "total"} {
		fmt.Printf("%-34s %11d ms %11d ms   (%d to %d, %d to %d)\n", phase, median(fast, phase), median(slow, phase),
			least(fast, phase), most(fast, phase), least(slow, phase), most(slow, phase))
		b.ReportMetric(float64(median(slow, phase))/float64(max(1, median(fast, phase))), phase+"-ratio")
	}
	if a, c := median(fast, "total"), median(slow, "total"); 2*c > 3*a {
		b.Errorf("a question takes %d ms with 302,400 rows behind each gateway and %d ms with half an hour: not flat", c, a)
	}
}

// prepare runs a demo that keeps its cluster, unless an earlier run did.
func prepare(b *testing.B, dir string, more ...string) prepared {
	b.Helper()
	p := prepared{dir: filepath.Join(dir, "cluster")}
	record := filepath.Join(dir, "prepared.json")
	if text, err := os.ReadFile(record); err == nil {
		kept := decode[prepared](b, string(text))
		return prepared{p.dir, kept.First, kept.Took}
	}
	must.OK(b, errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)))
	begun := time.Now()
	out, errs, code := program.Run(preparationTime, binary, append([]string{"demo", "--keep", p.dir, "--stat", "variance", "--output", "json"}, more...)...)
	if code != 0 {
		b.Fatalf("demo = %d\n%s", code, errs)
	}
	p.Took = time.Since(begun)
	p.First = decode[timed](b, out)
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
	list := []byte(listHead)
	r, at := rand.New(rand.NewPCG(uint64(patient), 0)), 0
	for range rowsPerPatient {
		rr := meanRR - 60 + r.IntN(121)
		at += rr
		list = fmt.Appendf(list, "%d,%d\n", at, rr)
	}
	return list
}

// ask queries the same window as the demo's own query.
func (p prepared) ask(b *testing.B) timed {
	b.Helper()
	out, _ := succeeds(b, "query", "--config", filepath.Join(p.dir, "dr-a", "node.yaml"), "--stat", "variance", "--output", "json",
		"--from", p.First.Window.From.Format(time.RFC3339), "--to", p.First.Window.To.Format(time.RFC3339))
	a := decode[timed](b, out)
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
