package released

import (
	"bytes"
	"encoding/csv"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/commands"
	"statnet/ecg"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
)

// discharged is the patient who left [twoGateways] and [homeWard].
const discharged = "p-0005"

// placements says whose heartbeats each result holds, for the clusters with several gateways.
var placements = map[string]map[string]placement{
	// Between "before" and the others, p-0003 moved from gw-1 to gw-2, and p-0005 was discharged from gw-2.
	twoGateways: {
		"answer-before.json":        {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0004", "p-0005"}},
		"answer-course-before.json": {"gw-1": {"p-0002", "p-0003"}, "gw-2": {"p-0005"}},
		"answer.json":               {"gw-1": {"p-0001", "p-0002"}, "gw-2": {"p-0003", "p-0004"}},
		"answer-course.json":        {"gw-2": {"p-0003"}},
	},
	// The same happened here, but within the later windows.
	homeWard: {
		"answer-before.json": {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0004", "p-0005"}},
		"answer.json":        {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0003", "p-0004", "p-0005"}},
		"answer-course.json": {"gw-1": {"p-0002", "p-0003"}, "gw-2": {"p-0003", "p-0005"}},
	},
	// p-0001 moved from gw-1 to gw-2 within the windows of answer.json and answer-events.json.
	provenWard: {
		"answer-before.json": {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0004", "p-0005"}},
		"answer.json":        {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0001", "p-0004", "p-0005"}},
		"answer-events.json": {"gw-1": {"p-0001", "p-0002", "p-0003"}, "gw-2": {"p-0001"}},
		"answer-course.json": {"gw-1": {"p-0001"}},
	},
	// p-0006 was admitted after the queries.
	keyedCluster: {
		"answer.json":        {"gw-1": keyedPatients},
		"answer-named.json":  {"gw-1": keyedPatients[:2]},
		"answer-course.json": {"gw-1": keyedPatients[:2]},
	},
	foundedStudy: {"answer.json": {"gw-a": nil, "gw-b": nil, "gw-c": nil}},
}

// exports lists the folders that the released `statnet patient export` wrote in [twoGateways].
var exports = []struct{ gateway, patient string }{{"gw-1", "p-0003"}, {"gw-2", "p-0003"}, {"gw-2", "p-0005"}}

// TestHoldingsEqualTheExportedOnes compares the periods in the ledger with each gateways.csv.
func TestHoldingsEqualTheExportedOnes(t *testing.T) {
	dir := unpack(t, twoGateways)
	v := openVerifier(t, dir)
	cell := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return at.UTC().Format("2006-01-02 15:04:05.000")
	}
	for _, e := range exports {
		rows, err := csv.NewReader(bytes.NewReader(testkit.Read(t, dir, e.gateway, e.patient, "gateways.csv"))).ReadAll()
		must.OK(t, err)
		var got, want [][]string
		for _, row := range rows[1:] {
			want = append(want, row[:4])
		}
		v.View(func(s *fsm.State) {
			for _, h := range s.Holdings(e.patient) {
				got = append(got, []string{h.Gateway, cell(h.From), cell(h.To), h.Retired})
			}
		})
		must.Equal(t, got, want)
	}
}

// TestExportsStayTheSame exports the moved and the discharged patient again. The TLS files are
// empty, so the command calls no verifier, reads no ledger and writes no gateways.csv.
func TestExportsStayTheSame(t *testing.T) {
	dir := unpack(t, twoGateways)
	for _, e := range exports {
		for _, file := range []string{"node.key", "node.pem", "root.pem"} {
			must.OK(t, os.WriteFile(filepath.Join(dir, e.gateway, file), nil, 0o600))
		}
		for _, file := range []string{"cluster.yaml", "genesis.cbor"} {
			testkit.Write(t, filepath.Join(dir, e.gateway, file), testkit.Read(t, dir, file))
		}
		again := filepath.Join(t.TempDir(), "export")
		args := []string{"patient", "export", e.patient, "--config", filepath.Join(dir, e.gateway, "node.yaml"), "--dir", again}
		must.OK(t, commands.Run(t.Context(), args, io.Discard, io.Discard))
		want := readTree(t, filepath.Join(dir, e.gateway, e.patient))
		delete(want, "gateways.csv")
		want["sums.csv"] = withUncountedColumns(want["sums.csv"])
		must.Equal(t, readTree(t, again), want)
	}
}

// withUncountedColumns appends the columns of all intervals to a released sums.csv. Their cells are
// empty, because the release has not counted them.
func withUncountedColumns(sums string) string {
	const added = ",all intervals,sum of all intervals (ms),sum of squares of all intervals (ms²),pairs of all intervals," +
		"sum of squared differences of all intervals (ms²)"
	head, rows, _ := strings.Cut(sums, "\n")
	return head + added + "\n" + strings.ReplaceAll(rows, "\n", ",,,,,\n")
}

// readTree returns the content of every file below dir, by its relative path.
func readTree(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must.OK(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[path] = string(testkit.Read(t, dir, path))
		}
		return err
	}))
	return files
}

// TestInterruptedErasureIsFinished opens a copy of gw-2's store in which the release was killed while
// it erased the discharged patient. The secrets of the notes are still in the file, in the bucket "erasing".
func TestInterruptedErasureIsFinished(t *testing.T) {
	dir := unpack(t, twoGateways)
	k := readAnswer(t, filepath.Join(dir, "answer-before.json")).Window.From.Unix() / record.WindowGrain
	whole, s := openStoreOf(t, dir, "gw-2"), openStoreOf(t, dir, "gw-2-erasing")
	opening, ok, err := whole.Notes(discharged, k)
	must.OK(t, err)
	must.Equal(t, ok, true)
	inFile := func() bool {
		return bytes.Contains(testkit.Read(t, dir, "gw-2-erasing/data/gateway.db"), opening.R[:])
	}
	must.Equal(t, len(storedBeats(t, s, discharged)), 0)
	must.Equal(t, inFile(), true)

	must.OK(t, s.FinishErasures(t.Context()))
	must.Equal(t, inFile(), false)
	must.Equal(t, storedBeats(t, s, "p-0004"), storedBeats(t, whole, "p-0004"))
}

func storedBeats(t *testing.T, s *store.Store, id string) (all []ecg.Beat) {
	t.Helper()
	must.OK(t, s.EachBeat(id, func(b ecg.Beat) error { all = append(all, b); return nil }))
	return all
}
