package report

import (
	"encoding/csv"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
)

// holterWard is the result of an analysed day of three patients: a healthy one, one with runs of VT and one with an arrest.
func holterWard(t *testing.T) Input {
	t.Helper()
	const h, m, s = time.Hour, time.Minute, time.Second
	healthy, runs, arrest := days.New(midnight, true), days.New(midnight, true), days.New(midnight, true)
	healthy.SetRate(30, 40, 48)
	healthy.Epoch[7].ECG.VentricularBeats = 1
	healthy.AddEvent(event.Artefact, h, 8*s, 0)
	for i := range time.Duration(7) {
		runs.AddEvent(event.VentricularTachycardia, i*h+m, (2+i)*s, 170)
	}
	runs.AddEvent(event.SignalLost, 6*h+90*s, 40*s, 0)
	runs.Epoch[0].ECG.Totals[event.VentricularTachycardia].Count, runs.Epoch[9].ECG.VentricularBeats = 4, 300
	arrest.SetRate(216, 217, 210)
	arrest.SetRate(217, 229, 0)
	clear(arrest.Epoch[229:])
	arrest.AddEvent(event.VentricularFibrillation, 18*h+m, 3*m, 0)
	arrest.AddEvent(event.Asystole, 18*h+4*m, 2*h, 0)

	in := emptyInput()
	in.Output.Window = OutputWindow{From: midnight, To: midnight.Add(24 * h)}
	in.setPatients("p-0001", "p-0002", "p-0003")
	in.setTrends(t, []stat.PatientTrend{healthy.Trend("p-0001"), runs.Trend("p-0002"), arrest.Trend("p-0003")})
	return in
}

// TestATrendHasItsEvents checks that terminal, CSV and FHIR have the events and the same finding.
// test/fhir validates the bundle.
func TestATrendHasItsEvents(t *testing.T) {
	in := holterWard(t)
	o := in.Output
	golden(t, "holter.txt", printedAs(t, cli.Table, o))

	lines, err := csv.NewReader(strings.NewReader(document(t, in.WriteCSV))).ReadAll()
	if err != nil || len(lines) != 1+2*288+229 {
		t.Fatalf("%d lines, %v; want the head and one for each five minutes", len(lines), err)
	}
	const events, finding = 12, 13
	want := "ventricular_fibrillation 2026-11-18T18:01:00Z/2026-11-18T18:04:00Z; asystole 2026-11-18T18:04:00Z/2026-11-18T19:05:00Z ongoing"
	if got := lines[1+2*288+216][events]; got != want {
		t.Errorf("events of 18:00 = %q, want %q", got, want)
	}
	if got, want := lines[len(lines)-1][events], "signal_lost 2026-11-18T19:05:00Z/2026-11-19T00:00:00Z ongoing"; got != want {
		t.Errorf("events of the last line = %q, want %q", got, want)
	}

	text := bundleOf(t, in, "")
	keep(t, "holter", text)
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))
	var conclusions, kinds []string
	for _, e := range bundle.Entries {
		if r := e.Resource; r.Type == "DiagnosticReport" {
			conclusions = append(conclusions, r.Conclusion)
		} else if len(r.Code.Coding) > 0 && r.Code.Coding[0].System == eventSystem {
			kinds = append(kinds, r.Code.Coding[0].Code)
		}
	}
	if got, want := strings.Join(kinds, " "), strings.Repeat("ventricular_tachycardia ", 7)+"signal_lost ventricular_fibrillation asystole signal_lost"; got != want {
		t.Errorf("events in FHIR: %s, want %s", got, want)
	}
	for i, c := range unpacked(o.Result) {
		f := FindingOf(c, 24*time.Hour)
		if want := f.Title + " " + f.Text; lines[1+288*i][finding] != want || !strings.HasPrefix(conclusions[i], want) {
			t.Errorf("%s:\n CSV %s\nFHIR %s\nwant %s", c.Patient, lines[1+288*i][finding], conclusions[i], want)
		}
	}
}

// brokenText matches what is left when a part of a sentence is empty, and a plural after 1.
var brokenText = regexp.MustCompile(`\pL +[,.;:]|\d [,;]|\(\)|[,;:] *[,;.]|\.\.|\b1 (patient|pause|beat|episode|gateway|answer|hour|minute)s\b|%!`)

// TestNoTextIsBroken checks the sentences for a single patient, with a minimum cohort of one.
func TestNoTextIsBroken(t *testing.T) {
	level.SkipIfQuick(t)
	in := holterWard(t)
	older := fourPatients(t)
	misfits, empty := days.New(midnight, false), days.New(midnight, true)
	for _, e := range misfits.Epoch {
		e.REJ = 100
	}
	empty.SetRate(0, days.Epochs, 0)
	empty.AddEvent(event.SignalLost, 0, 24*time.Hour, 0)
	in.MinCohort = 1
	for _, c := range slices.Concat(unpacked(in.Output.Result), unpacked(older.Output.Result), []stat.PatientTrend{misfits.Trend("p-6"), empty.Trend("p-7")}) {
		for _, all := range [][]stat.PatientTrend{{c}, {c, c}} {
			in.setTrends(t, all)
			o := in.Output
			o.Gateways.Synthetic = 1
			text := printedAs(t, cli.Table, o)
			if broken := brokenText.FindString(text); broken != "" || o.Finding.Title == "" {
				t.Errorf("broken text %q in\n%s", broken, text)
			}
		}
	}
}
