package ecg

import (
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// refusalOf returns all that a command says when it refuses its input.
func refusalOf(t *testing.T, args ...string) *cli.Error {
	t.Helper()
	_, err := run(args...)
	refusal, ok := errors.AsType[*cli.Error](err)
	if !ok || refusal.Code != cli.Usage {
		t.Fatalf("%v: error = %v, want a usage error", args, err)
	}
	return refusal
}

// The files are synthetic. The expected figures are those of the series that they were written from.
func TestHolterFilesKeepTheirIntervals(t *testing.T) {
	for args, want := range map[string]struct {
		intervals uint64
		meanMS    float64
	}{
		"clipped_below.edf.gz":              {69, 849.0},
		"dropouts.edf.gz":                   {66, 852.6},
		"lead_changes.zip --column V":       {332, 899.5},
		"holter --from atr --annotator ecg": {149, 797.0},
	} {
		words := strings.Fields(args + " --beats all")
		words[0] = testFile(words[0])
		got := hrvOf(t, words...)
		if got.Sums.N != want.intervals || math.Abs(*got.Derived.MeanRR-want.meanMS) > 1 || got.Warnings != nil {
			t.Errorf("%s: %+v with the warnings %q, want %+v and none", args, got.Sums, got.Warnings, want)
		}
	}
}

func TestEveryCommandNamesTheOtherLeads(t *testing.T) {
	level.SkipIfQuick(t)
	for name, others := range map[string]string{"lead_comes_off.ecg.gz": "column 2 (V1)", "lead_changes.zip": "(V)"} {
		for _, command := range []string{"events", "hrv", "detect"} {
			first, _, _ := strings.Cut(mustRun(t, command, testFile(name), "--output", "table"), "\n")
			must.HasPrefix(t, first, "CAUTION: ")
			must.Contains(t, first, others, "--column")
			must.Contains(t, mustRun(t, command, testFile(name), "--output", "json"), others)
		}
	}
	advised := mustRun(t, "events", testFile("lead_comes_off.ecg.gz"), "--column", "2")
	must.Contains(t, advised, "Pause")
	must.Lacks(t, advised, "CAUTION")
}

func TestAShortRecordingHasOneHeartRate(t *testing.T) {
	var events struct {
		Rate float64 `json:"mean_hr_bpm"`
	}
	path := testFile("ten_seconds.zip")
	must.OK(t, json.Unmarshal([]byte(mustRun(t, "events", path, "--output", "json")), &events))
	if want := *hrvOf(t, path).Derived.MeanHR; math.Abs(events.Rate-want) > 1e-6 {
		t.Errorf("mean rate = %v, want the %v of ecg hrv", events.Rate, want)
	}
	must.Contains(t, mustRun(t, "events", path), "mean rate 106/min")
}

func TestARateThatIsTooHighMustBeResampled(t *testing.T) {
	refusal := refusalOf(t, "hrv", testFile("fast_rate.edf.gz"))
	must.Contains(t, refusal.What, "5000 Hz")
	must.Contains(t, refusal.Next, "resample")
	must.Lacks(t, refusal.Next+strings.Join(refusal.After, "\n"), "--rate")
}

func TestAnnotationsAreRefusedWithTheirCommand(t *testing.T) {
	for _, name := range []string{"holter.ecg", "holter.hea", "holter"} {
		for _, command := range []string{"events", "hrv", "detect"} {
			must.Equal(t, refusalOf(t, command, testFile(name)).Next, "statnet ecg hrv "+testFile("holter")+" --from atr --annotator ecg")
		}
	}
}

func TestBinaryDataIsNotToldToFetchAHeaderThatItHas(t *testing.T) {
	labels, err := os.ReadFile(testFile("holter.ecg"))
	must.OK(t, err)
	dir := t.TempDir()
	signal := testkit.Write(t, filepath.Join(dir, "a.ecg"), labels) // samples may look like annotations
	must.Contains(t, refusalOf(t, "hrv", signal).What, "put its WFDB header")
	header := testkit.Write(t, filepath.Join(dir, "a.hea"), "a 1 250\na.ecg 16\n")
	must.Contains(t, refusalOf(t, "hrv", signal).What, "name the record's header, "+header)
}

func TestFLACIsNamed(t *testing.T) {
	must.Contains(t, refusalOf(t, "hrv", written(t, "a.hea", "a 1 250 1000\na.dat 516\n")).What, "compressed", "format 16")
}
