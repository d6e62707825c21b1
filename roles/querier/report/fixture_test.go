package report

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

func init() { time.Local = time.UTC } // reports use local time

// golden compares got with testdata/name.
func golden(t *testing.T, name, got string) {
	t.Helper()
	testkit.Golden(t, filepath.Join("testdata", name), got)
}

// emptyInput returns an hour of ward-a without a result. Gateway gw-3 has not answered.
func emptyInput() Input {
	from := time.Date(2026, 11, 18, 10, 10, 0, 0, time.UTC)
	return Input{Querier: "dr-a", Cluster: "ward.example", Purpose: "clinical", MinCohort: 3, Output: Output{
		Schema: Schema, QueryID: "0c63db3099cd4fafa9069c93c4108e380fafe1fb6ea26c6e5ff28eefb74321f5",
		Subject:  Subject{Cohort: "ward-a", Eligible: 6},
		Window:   OutputWindow{From: from, To: from.Add(time.Hour)},
		Gateways: Gateways{Asked: 3, Included: 2, Excluded: []Excluded{{ID: "gw-3", Reason: "no_answer"}}},
		Verification: Verification{Status: "checked", Proofs: "none", Answers: 2, Verifiers: 4, Quorum: 3, FaultModel: "byzantine f=1",
			Checkpoint: OutputCheckpoint{Size: 26}},
		Timing: map[string]int64{"total": 1234},
	}}
}

// inputOf returns emptyInput with the result of a query about four patients.
func inputOf(t *testing.T, spec stat.Spec) Input {
	t.Helper()
	in := emptyInput()
	in.setResult(queriertest.Result(t, spec))
	return in
}

// setResult replaces the result, and the coverage and finding that follow from it.
func (in *Input) setResult(r stat.Result) {
	o := &in.Output
	o.Result = r
	o.Coverage = Coverage{ExpectedSeconds: uint64(o.Window.Length().Seconds()) * r.Patients.Count, ObservedSeconds: r.ObservedSeconds, RejectedBeats: r.RejectedBeats}
	o.AddFinding()
}

// setPatients makes the input that of a query about named patients.
func (in *Input) setPatients(patients ...string) {
	in.Output.Cohort, in.Output.Named, in.Output.Marking = "", patients, cli.Mark(true)
}

// printedAs returns what the query command prints.
func printedAs(t *testing.T, format cli.Format, o Output) string {
	t.Helper()
	var out strings.Builder
	must.OK(t, Print(&out, format, o))
	return out.String()
}

func document(t *testing.T, render func(io.Writer) error) string {
	t.Helper()
	return string(testkit.Written(t, render))
}

func bundleOf(t *testing.T, in Input, subject string) string {
	t.Helper()
	return document(t, func(w io.Writer) error { return in.WriteFHIR(w, subject) })
}

func (in *Input) setTrends(t *testing.T, all []stat.PatientTrend) {
	t.Helper()
	in.setResult(TrendResult(pack(t, all, in.Output.Window.Length())))
}

// pack packs trends, and checks that each unpacks to what it was.
func pack(t *testing.T, all []stat.PatientTrend, window time.Duration) (out Trends) {
	t.Helper()
	for _, c := range all {
		packed, err := PackTrend(c, window)
		must.OK(t, err)
		must.Equal(t, packed.Unpack(), c)
		out = append(out, packed)
	}
	return out
}

func unpacked(r stat.Result) []stat.PatientTrend { return slices.Collect(TrendsOf(r).Unpacked()) }
