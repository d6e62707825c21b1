package gateway

import (
	"encoding/json"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/record"
	ecgcommand "statnet/commands/ecg"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

// TestAClusterComputesAllIntervalsOfTheFiles extends [TestAClusterComputesWhatTheFilesSay] to the sums
// of all intervals, and its files by a pure bigeminy. It queries the first patient by name, and the cohort.
func TestAClusterComputesAllIntervalsOfTheFiles(t *testing.T) {
	level.SkipIfQuick(t)
	kinds := kindsOfFiles()
	kinds["pure bigeminy"] = drawBigeminy
	spec := stat.Spec{Statistic: stat.Variance, Signal: stat.RR, All: true}
	forEachStudy(t, kinds, func(t *testing.T, w *gatewayUnderTest, files [3]drawnFile) {
		byName := func(q *record.Query) {
			q.Cohort, q.Pseudonyms = "", []record.Pseudonym{record.PseudonymOf(w.ledger.l.Cluster.Name, patient)}
			q.CohortHash = record.CohortDigest(q.Pseudonyms)
		}
		checkAllIntervals(t, w.queryStudy(t, spec, byName), files[:2])
		checkAllIntervals(t, w.queryStudy(t, spec), files[:])
	})
}

// drawBigeminy writes a list in which short and long intervals alternate, with up to two holes.
func drawBigeminy(t *testing.T, r *rand.Rand) drawnFile {
	var text strings.Builder
	f, short := drawnFile{holes: r.IntN(3)}, 450+100*r.Float64()
	for s := range f.holes + 1 {
		if s > 0 {
			text.WriteString(intervalRow(0, 30_001+200_000*r.Float64()))
		}
		for i := range 200 + r.IntN(300) {
			text.WriteString(intervalRow(0, short+float64(i%2)*660+30*r.Float64()))
		}
	}
	f.path = testkit.Write(t, filepath.Join(t.TempDir(), "list.csv"), "RR [ms]\n"+text.String())
	return f
}

// checkAllIntervals requires exactly the figures that follow from the sums of `ecg hrv`.
func checkAllIntervals(t *testing.T, got stat.Result, files []drawnFile) {
	t.Helper()
	var want stat.Moments
	for _, file := range files {
		out, _, err := wardtest.Type(t.Context(), ecgcommand.Command(), "hrv", file.path, "--output", "json")
		must.OK(t, err)
		var hrv struct {
			All stat.AllIntervals `json:"all_intervals"`
		}
		must.OK(t, json.Unmarshal([]byte(out), &hrv))
		a := hrv.All
		want = stat.Moments{N: want.N + a.Count, S1: want.S1 + a.Sum, S2: want.S2 + a.SumOfSquares, M: want.M + a.Pairs, D2: want.D2 + a.SquaredDifferences}
	}
	if got.AllIntervals == nil || want.M == 0 {
		t.Fatalf("the result has %+v and the files have %+v, want figures in both", got.AllIntervals, want)
	}
	must.Equal(t, *got.AllIntervals, *want.Figures())
}
