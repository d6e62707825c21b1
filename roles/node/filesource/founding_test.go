package filesource

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/must"
	"statnet/test/testkit"
)

const (
	filePatch = ", patches: [{id: f, patient: a, source: {kind: rr, file: rr.txt}}]"
	livePatch = ", patches: [{id: f, patient: a, source: {kind: synth, live: true}}]"
)

// readFounder reads the copy of the machine of gw, whose rr.txt has 30 minutes.
func readFounder(t *testing.T, own, others, purpose string) (Undated, *strings.Builder) {
	t.Helper()
	dir := t.TempDir()
	testkit.Write(t, filepath.Join(dir, "rr.txt"), "rr_ms\n"+strings.Repeat("780\n800\n820\n", 750))
	w, err := config.ParseWard("study.yaml", []byte("version: 1\nname: study.example\nproofs: auto\nverifiers: [{id: v1, host: a}]\nservers: [{id: s1, host: a}]\nqueriers: [{id: res}]\n"+
		"gateways: [{id: gw, patients: [a, b]"+own+"}, {id: other, patients: [c, d]"+strings.Replace(others, "patient: a", "patient: c", 1)+"}]\n"+
		"policy: [{querier: res, statistics: [mean], signals: [rr], cohorts: [all], min_cohort: 10, purpose: "+purpose+"}]\n"))
	must.OK(t, err)
	said := &strings.Builder{}
	say := func(line string) { said.WriteString(line + "\n") }
	c := NewCluster{Ward: w, File: filepath.Join(dir, "study.yaml"), Now: noon, Print: say, Warn: say}
	u, err := c.ReadFounder(func(gateway string) bool { return gateway == "gw" })
	must.OK(t, err)
	return u, said
}

func TestOnlyAStudyIsWarnedOfMissingPatches(t *testing.T) {
	const both = "gw: 2 of 2 patients have no patch in this copy: a, b."
	for name, tt := range map[string]struct{ own, others, purpose, want string }{
		"one file is missing":     {filePatch, "", "clinical", "gw: 1 of 2 patients have no patch in this copy: b."},
		"only others have files":  {"", filePatch, "clinical", both},
		"a study without patches": {"", "", "research", both},
		"a ward without patches":  {"", "", "clinical", ""},
		"one live patch":          {livePatch, filePatch, "research", ""},
		"others are live":         {"", livePatch, "research", ""},
	} {
		t.Run(name, func(t *testing.T) {
			u, said := readFounder(t, tt.own, tt.others, tt.purpose)
			before := said.String()
			said.Reset()
			must.OK(t, u.Date(noon, noon))
			for _, text := range []string{before, said.String()} {
				must.ContainsIf(t, text, "have no patch", tt.want != "")
				must.Contains(t, text, tt.want)
				must.Lacks(t, text, "other:")
			}
		})
	}
}

func TestADatedRecordingMustStillBeProvable(t *testing.T) {
	deadline := time.Date(2026, 11, 27, 10, 15, 0, 0, time.UTC) // an hour less than seven days after the recording's start
	for now, want := range map[time.Time]string{
		noon:                      "All machines must run by " + FormatTime(deadline),
		deadline.Add(time.Minute): "a: only the last 7 days can be proven",
	} {
		u, said := readFounder(t, filePatch, "", "clinical")
		must.OK(t, u.Date(noon, now))
		must.Contains(t, said.String(), want)
	}
	u, _ := readFounder(t, filePatch, "", "clinical")
	must.Contains(t, u.Date(noon, deadline.Add(time.Hour)).Error(), "date the recordings")
}

func TestARecordingLongerThanThePrintedWindowGetsAWarning(t *testing.T) {
	for length, want := range map[time.Duration]bool{foundedWindow: false, foundedWindow + time.Second: true} {
		u, said := readFounder(t, filePatch, "", "clinical")
		u.all[0].Length = length
		must.OK(t, u.Date(noon, noon))
		must.ContainsIf(t, said.String(), "the printed queries cover only", want)
	}
}
