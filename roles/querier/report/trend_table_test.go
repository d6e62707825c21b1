package report

import (
	"math"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
)

// fourPatients returns an hour of four patients: one healthy, one with pauses, one hardly recorded,
// and one whose gateway was unresponsive.
func fourPatients(t *testing.T) Input {
	t.Helper()
	in := emptyInput()
	from, to := in.Output.Window.From, in.Output.Window.To
	epochs := func(n, rr int, pauses uint64) (out []stat.Epoch) {
		for i := range n {
			e := stat.Epoch{Number: from.Unix()/stat.EpochSeconds + int64(i) + 1, OBS: 300, Analysable: 1, Pauses: pauses}
			if pauses > 0 && i < 3 {
				e.Irregular = 1
			}
			for range 300_000/rr - 10*i {
				e.Accept(int32(rr), int32(rr))
			}
			out = append(out, e)
		}
		return out
	}
	in.setPatients("p-0001", "p-0002", "p-0003", "p-0005")
	all := []stat.PatientTrend{
		stat.TrendOf("p-0001", "gw-1", epochs(11, 800, 0)), stat.TrendOf("p-0002", "gw-1", epochs(11, 600, 2)),
		stat.TrendOf("p-0003", "gw-2", epochs(2, 900, 0)), {Patient: "p-0005", Gateway: "gw-3", Missing: "no_answer"},
	}
	for i := range all {
		all[i].FindEvents(nil, from, to)
	}
	in.setTrends(t, all)
	return in
}

// TestATrendHasItsNumbers checks the values in every output format. test/fhir validates the bundles.
func TestATrendHasItsNumbers(t *testing.T) {
	in := fourPatients(t)
	in.Output.Gateways.Synthetic = 1
	o := in.Output
	golden(t, "course.txt", printedAs(t, cli.Table, o))
	golden(t, "course.csv", printedAs(t, cli.CSV, o))
	text := bundleOf(t, in, "")
	keep(t, "ward", text)
	for _, want := range []string{`"period": 300000`, `"data": "E 75 `, `"code": "unknown"`, `2 pauses over 3 s between `} {
		if !strings.Contains(text, want) {
			t.Errorf("no %s in %s", want, text)
		}
	}
	if n := strings.Count(text, `"text": "Mean heart rate of each five minutes"`); n != 4 {
		t.Errorf("%d observations of the heart rate, want one a patient", n)
	}
	page := document(t, in.WriteHTML)
	for _, want := range []string{"Look at the ECG of p-0002.", "2 pauses over 3 s between ", "Nothing is known of this time (gw-3: no answer)"} {
		if !strings.Contains(page, want) {
			t.Errorf("no %q in the page", want)
		}
	}
}

// TestOnePatientHasHerHours checks that the hourly values of one patient stay within the window.
func TestOnePatientHasHerHours(t *testing.T) {
	in := fourPatients(t)
	all := unpacked(in.Output.Result)
	in.setPatients("p-0001")
	in.setTrends(t, all[1:2])
	o := in.Output
	if want := FindingOf(all[1], time.Hour).Title; o.Finding.Title != want {
		t.Errorf("finding %q, want %q", o.Finding.Title, want)
	}
	hours := hoursOf(o)
	if len(hours) != 2 || !hours[0].Known || !hours[0].From.Equal(o.Window.From) || !hours[1].to.Equal(o.Window.To) || hours[0].Irregular+hours[1].Irregular != 3 || math.Round(hours[0].Mean) != 100 {
		t.Errorf("hours %+v", hours)
	}
	text := bundleOf(t, in, "12345")
	keep(t, "patient", text)
	if !strings.Contains(text, "12345") {
		t.Errorf("no subject in %s", text)
	}
	if p := WithPatients(in.Page(), TrendsOf(in.Output.Result), o.Window.From, o.Window.To); len(p.Patients) != 1 || len(p.Patients[0].Section().Figures) == 0 || p.Profile == nil || len(p.Table.Rows) != 0 {
		t.Errorf("page of one patient: %+v", p)
	}
}

// verdict returns the finding in one word.
func (f TrendFinding) verdict() string {
	switch {
	case f.Look:
		return "look"
	case f.Unjudged:
		return "unclear"
	}
	return "none"
}
