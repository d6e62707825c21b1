package patient

import (
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/ecg"
	"statnet/ecg/event"
	"statnet/ecg/strip"
	"statnet/internal/cli"
	"statnet/roles/gateway"
	"statnet/roles/operator/provision"
	"statnet/store"
	"statnet/test/must"
	"statnet/test/testkit"
	"statnet/test/wardtest"
)

const (
	second = int64(1_000_000)
	epoch0 = int64(5_984_640) // 2026-11-23 00:00 UTC
)

// run is `statnet patient ARGS` on gw-1, in an empty folder.
func run(t *testing.T, w *provision.Written, args ...string) (string, error) {
	t.Helper()
	out, errs, err := wardtest.Type(t.Context(), Command(), append([]string{"--config", wardtest.File(w, "gw-1"), "--output", "csv"}, args...)...)
	return out + errs, err
}

func ward(t *testing.T) *provision.Written {
	t.Helper()
	w := wardtest.Write(t, provision.Spec{Gateways: 1, Servers: 1, Verifiers: 1, Patients: 3})
	t.Chdir(t.TempDir())
	return w
}

// opened is the store of gw-1.
func opened(t *testing.T, w *provision.Written) *store.Store {
	t.Helper()
	dir := filepath.Join(w.Dir, "gw-1", "data")
	must.OK(t, os.MkdirAll(dir, 0o700))
	genesis := testkit.Read(t, w.Dir, "gw-1", provision.GenesisFile)
	st, err := store.Open(filepath.Join(dir, gateway.StoreFile), store.Options{Cluster: record.Origin(w.Cluster.Name, genesis)})
	must.OK(t, err)
	t.Cleanup(func() { _ = st.Close() })
	return st
}

// recorded has patients whose hearts paused once, and ECG of it.
func recorded(t *testing.T, w *provision.Written, patients ...string) {
	t.Helper()
	recordedIn(t, w, epoch0, patients...)
}

func recordedIn(t *testing.T, w *provision.Written, epoch0 int64, patients ...string) {
	t.Helper()
	st, start := opened(t, w), epoch0*300*second
	packed := strip.Strip{From: start + second, RateMilliHz: 250_000, Microvolts: []int32{-120, 30, 1000}}.Encode()
	b := store.PatientBatch{
		Beats:    []ecg.Beat{{At: start + second, Flags: ecg.First}, {At: start + 2*second, RR: 1000}, {At: start + 6*second, RR: 4000, Flags: ecg.Range | ecg.Jump}},
		Segments: []store.Segment{{From: start, To: start + 10*second}},
		Gaps:     []store.Gap{{From: start + 10*second, To: start + 300*second, Cause: "radio"}},
		Traces: []strip.Trace{{Epoch: epoch0, Strip: packed, Notes: strip.Notes{Strip: sha256.Sum256(packed),
			Pauses: []strip.Pause{{End: 6000, Ms: 4000, Moves: 2}}},
			Found: &event.Epoch{Number: epoch0, Scope: event.WholeECG, SupraventricularBeats: []int64{start + 2*second},
				Events: []event.Event{{Kind: event.Pause, From: start + 2*second, To: start + 6*second}}}}},
		Until: start + 301*second,
	}
	for _, id := range patients {
		_, err := st.Append(store.Batch{id: b})
		must.OK(t, err)
	}
	must.OK(t, st.Close())
}

func rowsOf(t *testing.T, file string) [][]string {
	t.Helper()
	data := testkit.Read(t, file)
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(data), utf8Mark))).ReadAll()
	must.OK(t, err)
	return rows
}

func TestExport(t *testing.T) {
	w := ward(t)
	recorded(t, w, "p-0001", "p-0002")
	out, err := run(t, w, "export", "p-0001")
	if want := "heartbeats/DAY.csv,3,"; err != nil || !strings.Contains(out, want) {
		t.Fatalf("export: %q, %v, want %q", out, err, want)
	}
	for file, want := range map[string]string{
		"heartbeats/2026-11-23.csv": "time (UTC)|since the heartbeat before (ms)|not in statistics because\n" +
			"2026-11-23 00:00:01.000||first after an interruption\n2026-11-23 00:00:02.000|1000|\n" +
			"2026-11-23 00:00:06.000|4000|not between 200 ms and 3000 ms; more than 20 % off the one before\n",
		"events.csv": "from (UTC)|to (UTC)|what|heart rate (per minute)|count|duration (s)\n" +
			"2026-11-23 00:00:02.000|2026-11-23 00:00:06.000|pause||1|4.00\n2026-11-23 00:00:00.000|2026-11-23 00:05:00.000|total of pause||1|4\n" +
			"2026-11-23 00:00:00.000|2026-11-23 00:05:00.000|total of ventricular beats||0|\n" +
			"2026-11-23 00:00:00.000|2026-11-23 00:05:00.000|total of supraventricular beats||1|\n",
		"pauses.csv":                  "end (UTC)|length (ms)|ECG in it\n2026-11-23 00:00:06.000|4000|quiet\n",
		"interruptions.csv":           "from (UTC)|to (UTC)|cause\n2026-11-23 00:00:10.000|2026-11-23 00:05:00.000|radio\n",
		"ecg/2026-11-23/00-00-01.csv": "time (UTC)|ECG (µV)\n2026-11-23 00:00:01.000|-120\n2026-11-23 00:00:01.004|30\n2026-11-23 00:00:01.008|1000\n",
	} {
		got := ""
		for _, row := range rowsOf(t, filepath.Join("p-0001", filepath.FromSlash(file))) {
			got += strings.Join(row, "|") + "\n"
		}
		if got != want {
			t.Errorf("%s:\n%s\nwant\n%s", file, got, want)
		}
	}
	sums := rowsOf(t, filepath.Join("p-0001", "sums.csv"))
	if got := strings.Join(sums[1][:7], "|"); len(sums) != 2 || got != "2026-11-23 00:00:00.000|2026-11-23 00:05:00.000|10|1|60.0|1|1" || len(sums[0]) != len(sums[1]) {
		t.Errorf("%d sums, %s under %q", len(sums)-1, got, sums[0][:7])
	}
}

func TestExportRefuses(t *testing.T) {
	w := ward(t)
	for _, tt := range []struct {
		name   string
		args   []string
		before func()
		want   string
	}{
		{"before anything was recorded", []string{"p-0001"}, nil, "this gateway has recorded nothing yet"},
		{"a stranger", []string{"p-0009"}, func() { recorded(t, w, "p-0001", "p-0002") }, "only of p-0001, p-0002"},
		{"nobody", nil, nil, "PATIENT: 0 given"},
		{"into a folder that is there", []string{"p-0001", "--dir", w.Dir}, nil, "already exists"},
		{"while the gateway runs", []string{"p-0001"}, func() { opened(t, w) }, "the gateway runs"},
	} {
		if tt.before != nil {
			tt.before()
		}
		if out, err := run(t, w, append([]string{"export"}, tt.args...)...); cli.CodeOf(err) != cli.Usage || !strings.Contains(err.Error(), tt.want) || out != "" {
			t.Errorf("%s: %q, %v, want exit code 2 with %q", tt.name, out, err, tt.want)
		}
		if _, err := os.Stat("p-0001"); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: a folder is left", tt.name)
		}
	}
}
