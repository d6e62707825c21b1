//go:build e2e && linux

package up

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"statnet/test/ecgtest"
	"statnet/test/fsmtest"
	"statnet/test/harness"
	"statnet/test/must"
	"statnet/test/testkit"
)

// figureFile describes nine patients, three gateways, three servers and three verifiers. Each entry is a machine, whose
// address ends in its place in [figureMachines].
const figureFile = `version: 1
name: ward.example
proofs: manual
operators: [{id: op-1, host: 10.77.0.1}]
verifiers: [{id: v1, host: 10.77.0.2}, {id: v2, host: 10.77.0.3}, {id: v3, host: 10.77.0.4}]
servers: [{id: s1, host: 10.77.0.5}, {id: s2, host: 10.77.0.6}, {id: s3, host: 10.77.0.7}]
officers: [{id: dpo-1}, {id: dpo-2}]
queriers: [{id: dr-a}]
policy:
  - querier: dr-a
    statistics: [variance, summary, trend]
    signals: [rr]
    cohorts: [all]
    patients: [p-100, p-104, p-113, p-116, p-119, p-200, p-203, p-208, p-232]
    min_cohort: 3
    purpose: clinical
gateways:
`

var (
	figureMachines = []string{"op-1", "v1", "v2", "v3", "s1", "s2", "s3", "gw-1", "gw-2", "gw-3", "dr-a"}

	// figureRecords has each gateway's records of the MIT-BIH Arrhythmia Database, which name its patients.
	figureRecords = [][]string{{"100", "104", "113"}, {"116", "119", "200"}, {"203", "208", "232"}}
)

// foundedWard is the machines of [figureFile], by id.
type foundedWard map[string]*party

// fileFigures is what `ecg hrv` finds in a record.
type fileFigures struct {
	Sums       map[string]int64
	Statistics struct {
		MeanRate float64 `json:"mean_hr_bpm"`
	}
	All map[string]float64 `json:"all_intervals"`
}

// newFigure gives every machine the YAML file, and each gateway its records. It also returns their figures, by patient.
func newFigure(t *testing.T) (foundedWard, map[string]fileFigures) {
	f, want, file := foundedWard{}, map[string]fileFigures{}, figureFile
	for i, id := range figureMachines {
		f[id] = newParty(t, 1+i)
	}
	start := time.Now().Add(-2 * time.Hour).Truncate(5 * time.Minute).UTC().Format(time.RFC3339)
	for i, records := range figureRecords {
		gateway := fmt.Sprint("gw-", 1+i)
		file += "  - id: " + gateway + "\n    patches:\n"
		for _, r := range records {
			for _, name := range []string{r + ".hea", r + ".dat"} {
				testkit.Write(t, filepath.Join(f[gateway].dir, name), testkit.Read(t, ecgtest.File(t, "ecg", "mitdb", name)))
			}
			file += fmt.Sprintf("      - {id: patch-%[1]s, patient: p-%[1]s, source: {kind: wfdb, file: %[1]s.hea, start: %[2]s}}\n", r, start)
			out, _ := harness.Succeeds(t, "ecg", "hrv", filepath.Join(f[gateway].dir, r), "--output", "json")
			want["p-"+r] = harness.Decode[fileFigures](t, out)
		}
	}
	for _, p := range f {
		testkit.Write(t, filepath.Join(p.dir, "ward.yaml"), file)
	}
	return f, want
}

// found founds the cluster, and returns what each machine has printed. A machine with one node keeps it in the folder node.
func (f foundedWard) found(t *testing.T) (papers map[string]string) {
	coordinator := f["op-1"]
	coordinator.start("statnet up -f ward.yaml --dir ward")
	coordinator.shows("waiting for …")
	for _, id := range figureMachines[1:] {
		f[id].start("statnet enroll -f ward.yaml --dir node " + coordinator.tokenOf(id))
	}
	for _, p := range f {
		p.shows("Compare it with every other party…")
		_, err := io.WriteString(p.keyboard, "yes\n")
		must.OK(t, err)
	}
	coordinator.shows("If this disk dies, …")
	papers = map[string]string{}
	for id, p := range f {
		if p != coordinator {
			p.succeeds()
		}
		papers[id] = p.screen.String()
	}
	return papers
}

// acceptTestKeys lets the node in a folder use the keys that stand in for a trusted setup.
func (p *party) acceptTestKeys(folder string) {
	testkit.Edit(p.t, filepath.Join(p.dir, folder, "node.yaml"), func(text []byte) []byte { return append(text, "proofs: {insecure: true}\n"...) })
}

// serve starts the node of a machine that has only one.
func (p *party) serve(id string) {
	p.acceptTestKeys("node")
	p.start("statnet " + harness.Role(id) + " --config node/node.yaml")
}

// TestNinePatientsOnElevenMachines compares verified results for real ECG with `ecg hrv`. It does so again after the
// coordinator has been switched off, and a gateway has lost its card together with its files.
func TestNinePatientsOnElevenMachines(t *testing.T) {
	ecgtest.Dir(t)
	keys, _ := fsmtest.InsecureKeys(t)
	if !onNetwork(t) {
		return
	}
	f, want := newFigure(t)
	papers, coordinator, doctor, gateway := f.found(t), f["op-1"], f["dr-a"], f["gw-1"]
	must.Contains(t, papers["gw-1"], "10.77.0.2 will hold the recordings of gw-1")
	must.Contains(t, papers["v1"], "This machine will hold the encrypted recordings of gw-1, gw-2, gw-3")
	coordinator.stop(syscall.SIGINT)
	coordinator.acceptTestKeys("ward/operator")
	coordinator.start("statnet up --dir ward")
	for _, id := range figureMachines[1:10] {
		f[id].serve(id)
	}
	doctor.acceptTestKeys("node")
	coordinator.shows("ready:")
	coordinator.output("statnet ceremony run " + keys + " --since 2d --config ward/operator/node.yaml")

	const options = " --window 24h --config node/node.yaml"
	checkSums := func(statistic string, inFiles map[string]string) harness.Answer {
		got := doctor.wholeResult("statnet query --stat " + statistic + options)
		must.Equal(t, got.Verification.Status+", "+got.Verification.Keys, "verified, INSECURE TEST KEYS")
		got.Of(t, 3, 9)
		for name, inFile := range inFiles {
			var sum int64
			for _, file := range want {
				sum += file.Sums[inFile]
			}
			must.Equal(t, got.Sum(t, name), sum)
		}
		return got
	}
	ofVariance := map[string]string{"count": "n", "sum": "sum", "sum_squares": "sumsq"}
	checkVariances(t, checkSums("variance", ofVariance), want)
	checkSums("summary", map[string]string{"pairs": "m", "sum_squared_differences": "sumdsq", "nn50": "nn50"})
	checkRows(t, doctor.output("statnet query --stat trend"+options), want)
	must.Contains(t, coordinator.output("statnet status --config ward/operator/node.yaml"), "nodes are healthy")

	coordinator.stop(syscall.SIGINT)
	gateway.stop(syscall.SIGKILL)
	gateway.loseDisk()
	gateway.restore(strings.Replace(papers["gw-1"], "restore gw-1.age", "restore gw-1.age --config node/node.yaml", 1), filepath.Join(coordinator.dir, "ward/operator/data"))
	gateway.succeeds()
	gateway.serve("gw-1")
	checkSums("variance", ofVariance)
	checkRows(t, doctor.output("statnet query --stat trend"+options), want)
}

// wholeResult repeats a query until all nine patients are in its result with all their time.
func (p *party) wholeResult(query string) (got harness.Answer) {
	harness.NewCluster(p.t, p.dir, harness.Binary).WaitFor(func() error {
		if got = p.result(query); got.Sum(p.t, "patients") != 9 || got.Partial != nil {
			return fmt.Errorf("%s: the result has %v, and lacks %+v", query, got.Sums, got.Partial)
		}
		return nil
	})
	return got
}

// checkVariances compares both variances of a result with those of the pooled files.
func checkVariances(t *testing.T, got harness.Answer, want map[string]fileFigures) {
	var accepted, all harness.Totals
	for _, f := range want {
		accepted.Count, accepted.Sum, accepted.SumSquares = accepted.Count+f.Sums["n"], accepted.Sum+f.Sums["sum"], accepted.SumSquares+f.Sums["sumsq"]
		all.Count, all.Sum, all.SumSquares = all.Count+int64(f.All["count"]), all.Sum+int64(f.All["sum"]), all.SumSquares+int64(f.All["sum_of_squares"])
	}
	must.Equal(t, harness.Near(harness.Decode[float64](t, string(got.Value)), accepted.Variance()), true)
	must.Equal(t, harness.Near(got.All.Variance, all.Variance()), true)
}

var rowPattern = regexp.MustCompile(`(?m)^(p-\d+) +(\d+)/min +([\d\x{202f}]+) ms²(, unreliable)?$`)

// checkRows compares each patient's heart rate and variance in a printed trend with those of her file. A query
// divides the beats by the observed time, and `ecg hrv` by the intervals, so a rate can round the other way.
func checkRows(t *testing.T, trend string, want map[string]fileFigures) {
	rows := rowPattern.FindAllStringSubmatch(trend, -1)
	if len(rows) != len(want) {
		t.Fatalf("the trend has %d rows of figures, want %d:\n%s", len(rows), len(want), trend)
	}
	for _, row := range rows {
		rate, _ := strconv.ParseFloat(row[2], 64)
		variance, _ := strconv.ParseFloat(strings.ReplaceAll(row[3], "\u202f", ""), 64)
		file := want[row[1]]
		if math.Abs(rate-file.Statistics.MeanRate) > 0.6 || variance != math.Round(file.All["variance"]) {
			t.Errorf("the trend has %q, and the file %.2f/min and %.1f ms²", row[0], file.Statistics.MeanRate, file.All["variance"])
		}
	}
}
