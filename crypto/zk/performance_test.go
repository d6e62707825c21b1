package zk

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"text/tabwriter"
	"time"

	"statnet/test/must"
	"statnet/test/testkit"
)

// mostProve is the most CPU that a proof of each circuit's sample may cost, in R. The ratio depends on the
// processor: Answer16 costs 2 R on an AMD EPYC with AVX-512, and has cost 7 R on a shared Intel Xeon.
var mostProve = map[Circuit]float64{Epoch: 2.5, Answer4: 5, Answer16: 8, KeyShare: 3.8, KeySwitch: 7.5}

// BenchmarkFigures prints the circuit tables of docs/performance.md.
// Each circuit is measured in processes of its own, so that the peak of
// memory is its own, and beside R in each of them: what depends on the machine
// cancels in the ratio. About a minute of CPU. An answer costs 11,610 constraints, and 1,165 for
// each of its slots for a patient. The page's R for a Raspberry Pi 4 assumes a core that is
// 10 to 17 times slower than an EPYC's with R = 157 ms.
//
//	go test -run '^$' -bench Figures -benchtime 1x ./crypto/zk
func BenchmarkFigures(b *testing.B) {
	fullKeys(b) // make them once, before any child wants them
	dir := testkit.KeyCache(b)
	for range b.N {
		var all []figure
		for _, c := range Circuits() {
			f, one, made := apart(b, "measure", dir, c, "2"), apart(b, "measure", dir, c, "1"), apart(b, "setup", dir, c, "2")
			f.One, f.OneWall = one.Prove, one.ProveWall
			f.Setup, f.Compile, f.SetupPeakMB = made.Setup, made.Compile, made.SetupPeakMB
			all = append(all, f)
		}
		printFigures(all, dir)
		for _, f := range all {
			b.ReportMetric(f.ratio(), string(f.Circuit)+"-prove/R")
		}
		b.ReportMetric(0, "ns/op")
	}
}

// figure holds a child process's measurements of one circuit. Durations are CPU time unless their name
// says wall.
type figure struct {
	Circuit        Circuit
	R              time.Duration
	Prove, One     time.Duration // from statement and witness to checked proof; One with GOMAXPROCS=1
	ProveWall      time.Duration
	OneWall        time.Duration
	Verify         time.Duration // statement, hashes and evaluation included
	Evaluate       time.Duration // that part alone
	Batch          [3]time.Duration
	Setup, Compile time.Duration
	LoadMB         float64 // largest patient size of a process that loads the keys of this circuit
	PeakMB         float64 // and of the same one while it proves
	SetupPeakMB    float64
	Proof          int // bytes
}

// batchSizes are those of figure.Batch.
var batchSizes = [3]int{1, 16, 128}

func (f figure) ratio() float64 { return float64(f.Prove) / float64(f.R) }

// apart runs TestFigureApart in a child process with the given number of threads and the keys in
// dir, and returns its measurements.
func apart(b *testing.B, what, dir string, c Circuit, threads string) (f figure) {
	b.Helper()
	out := filepath.Join(b.TempDir(), "figure.json")
	cmd := exec.CommandContext(b.Context(), os.Args[0], "-test.run", "^TestFigureApart$", "-test.timeout", "30m")
	cmd.Env = append(os.Environ(), "STATNET_FIGURE="+what, "STATNET_FIGURE_KEYS="+dir, "STATNET_FIGURE_CIRCUIT="+string(c),
		"STATNET_FIGURE_OUT="+out, "GOMAXPROCS="+threads)
	if text, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("measure %s: %v\n%s", c, err, text)
	}
	text, err := os.ReadFile(out)
	must.OK(b, err)
	must.OK(b, json.Unmarshal(text, &f))
	return f
}

// TestFigureApart is the child of BenchmarkFigures and BenchmarkSystems; alone it does nothing.
func TestFigureApart(t *testing.T) {
	dir, c := os.Getenv("STATNET_FIGURE_KEYS"), Circuit(os.Getenv("STATNET_FIGURE_CIRCUIT"))
	var f figure
	switch os.Getenv("STATNET_FIGURE") {
	case "measure":
		f = figureOf(t, dir, c)
	case "prove":
		f, _, _ = provingOf(t, dir, c)
	case "setup":
		f = setupOf(t, c)
	default:
		t.Skip("a child of benchmarks")
	}
	text, err := json.Marshal(f)
	must.OK(t, err)
	must.OK(t, os.WriteFile(os.Getenv("STATNET_FIGURE_OUT"), text, 0o600))
}

// provingOf measures the loading of a circuit's keys and three proofs. It also returns the keys and the last proof.
func provingOf(t *testing.T, dir string, c Circuit) (figure, *Keys, Item) {
	_, hash, err := findManifest(filepath.Join(dir, manifestName))
	must.OK(t, err)
	k, err := Load(dir, hash, Options{Prove: []Circuit{c}})
	must.OK(t, err)
	f := figure{Circuit: c, LoadMB: peakMB()}
	resetPeak()
	var walls []time.Duration
	var it Item
	f.Prove = median(t, 3, func() {
		start := time.Now()
		it = provenSample(t, k, c)
		walls = append(walls, time.Since(start))
	})
	slices.Sort(walls)
	f.ProveWall, f.Proof, f.PeakMB = walls[len(walls)/2], len(it.Proof), peakMB()
	return f, k, it
}

func figureOf(t *testing.T, dir string, c Circuit) figure {
	f, k, it := provingOf(t, dir, c)
	f.R = reference(t)
	f.Verify = perCall(t, 20, func() { must.OK(t, k.Verify(it.Statement, it.Proof)) })
	f.Evaluate = perCall(t, 50, func() { evaluate(t, k, it.Statement) })
	for i, n := range batchSizes {
		batch := slices.Repeat([]Item{it}, n)
		f.Batch[i] = perCall(t, max(3, 32/n), func() {
			if bad, err := k.VerifyBatch(batch); err != nil || bad != nil {
				t.Fatal(bad, err)
			}
		}) / time.Duration(n)
	}
	return f
}

// evaluate performs the verifier's work on a statement, apart from the group arithmetic.
func evaluate(t testing.TB, k *Keys, st Statement) {
	public, err := st.bind(k.shape, k.circuits[st.circuit()].vkHash)
	must.OK(t, err)
	public(&someChallenges.gamma)
}

func setupOf(t *testing.T, c Circuit) (f figure) {
	d := defined(t, c, fullShape)
	start := cpuTime(t)
	comp, err := compile(d, fullShape)
	must.OK(t, err)
	f.Compile = cpuTime(t) - start
	start = cpuTime(t)
	_, err = setup(comp)
	must.OK(t, err)
	f.Setup, f.SetupPeakMB = cpuTime(t)-start, peakMB()
	return f
}

func printFigures(all []figure, dir string) {
	ms := func(d time.Duration) float64 { return float64(d) / 1e6 }
	s := time.Duration.Seconds
	fmt.Printf("\nCPU time unless it is called wall; load %s\n", loadAverage())
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer w.Flush()
	fmt.Fprintln(w, "circuit\tR ms\tprove ms, 2 / 1 threads\twall ms, 2 / 1\tprove/R (budget)\tpeak MB, proving / loading\tsetup s, peak MB\tcompile s")
	for _, f := range all {
		fmt.Fprintf(w, "%s\t%.0f\t%.0f / %.0f\t%.0f / %.0f\t%.1f (%.1f)\t%.0f / %.0f\t%.1f, %.0f\t%.2f\n", f.Circuit, ms(f.R), ms(f.Prove), ms(f.One),
			ms(f.ProveWall), ms(f.OneWall), f.ratio(), mostProve[f.Circuit], f.PeakMB, f.LoadMB, s(f.Setup), f.SetupPeakMB, s(f.Compile))
	}
	fmt.Fprintln(w, "\ncircuit\tconstraints (most)\tevaluate ms\tverify ms, alone / of 16 / of 128\tof 128 / R\tproof B\tpk MB\tvk B")
	for _, f := range all {
		row := circuitSizes[System][slices.Index(Circuits(), f.Circuit)]
		pk, vk := keySizes(dir, f.Circuit)
		fmt.Fprintf(w, "%s\t%d (%d)\t%.2f\t%.1f / %.2f / %.2f\t%.4f\t%d\t%.2f\t%d\n", f.Circuit, row.constraints, row.most,
			ms(f.Evaluate), ms(f.Verify), ms(f.Batch[1]), ms(f.Batch[2]), float64(f.Batch[2])/float64(f.R), f.Proof, pk, vk)
	}
}

// keySizes are those of the files that fullKeys loads.
func keySizes(dir string, c Circuit) (pkMB float64, vk int64) {
	size := func(ext string) int64 {
		st, err := os.Stat(filepath.Join(dir, string(c)+ext))
		if err != nil {
			return 0
		}
		return st.Size()
	}
	return float64(size(".pk")) / 1e6, size(".vk")
}
