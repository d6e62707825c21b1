package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestPage checks the report's content, and that it is self-contained and small enough for e-mail.
func TestPage(t *testing.T) {
	for statistic, want := range map[stat.Statistic][]string{
		stat.Summary:    {"Distribution of cohort ward-a, 1 hour", "4 of 6 patients", "2 of 3 gateways answered", "Gateway gw-3 is missing", "SDNN", "RR intervals", "within patients"},
		stat.Arrhythmia: {"The sums of 1 h show no slow, fast or irregular rhythm.", "not a medical device"},
	} {
		in := inputOf(t, stat.Spec{Statistic: statistic, Signal: stat.RR})
		data := testkit.Written(t, in.WriteHTML)
		if len(data) > 300_000 {
			t.Fatalf("%s: %d bytes", statistic, len(data))
		}
		for _, text := range want {
			if !bytes.Contains(data, []byte(text)) {
				t.Errorf("%s: the page does not say %q", statistic, text)
			}
		}
		if bad := regexp.MustCompile(`<script|https?://|@import|url\([^d]`).Find(data); bad != nil {
			t.Errorf("%s: the page has %q", statistic, bad)
		}
	}
}

// TestNoBrokenText checks that a count states its period and that a single patient's page has no
// note on suppression, in new and in stored pages.
func TestNoBrokenText(t *testing.T) {
	if f := (field{exact: "22", recordedTime: "161 min"}).figure(); f.Value != "22" || f.Unit != "in 161 min" {
		t.Errorf("the figure reads %q %q, want 22 in 161 min", f.Value, f.Unit)
	}
	in := inputOf(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR})
	in.MinCohort = 1
	if note := in.Page().Note; note != "" {
		t.Errorf("with a minimum of one patient the page says %q", note)
	}
	stored := Page{Note: "What describes fewer than 1 patients is hidden.", Figures: []Figure{{Value: "22", Unit: ", 161 min"}}}
	if RepairText(&stored); stored.Note != "" || stored.Figures[0].Unit != "in 161 min" {
		t.Errorf("the stored page is repaired to %+v", stored)
	}
}

// TestNamesStayText checks that every output format escapes names.
func TestNamesStayText(t *testing.T) {
	for _, name := range []string{`<script>alert(1)</script>`, `"><img src=x onerror=y>`, `=1+1`, "@SUM(1)", "Müller & Söhne"} {
		in := inputOf(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR})
		in.Output.Cohort = name
		if page := document(t, in.WriteHTML); strings.Contains(page, "<script") || strings.Contains(page, "<img") {
			t.Errorf("%s is markup in the page", name)
		}
		document(t, in.WriteCSV)
		var b struct {
			Entry []struct{ Resource struct{ Name string } }
		}
		if err := json.Unmarshal([]byte(bundleOf(t, in, "")), &b); err != nil || b.Entry[0].Resource.Name != name {
			t.Errorf("%s is %q in the bundle, %v", name, b.Entry[0].Resource.Name, err)
		}
	}
	in := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
	in.Output.Verification.Warnings = []string{"=1+1", "-0.5"}
	must.Contains(t, document(t, in.WriteCSV), "Note:,'=1+1,,\nNote:,-0.5,,\n")
}

// TestBundle checks that the FHIR bundle has the exact values, all under one subject.
func TestBundle(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR})
	in.Output.Named = []string{"p-0001"}
	var b struct {
		Entry []struct {
			FullURL  string
			Resource struct {
				ResourceType  string
				Subject       struct{ Reference string }
				Code          struct{ Text string }
				ValueQuantity struct{ Value json.Number }
				Result        []struct{ Reference string }
			}
		}
	}
	must.OK(t, json.Unmarshal([]byte(bundleOf(t, in, "")), &b))
	urls := map[string]bool{}
	numbers := 0
	for _, e := range b.Entry {
		r := e.Resource
		if urls[e.FullURL] || r.ResourceType != "Patient" && r.Subject.Reference != b.Entry[0].FullURL {
			t.Errorf("%s %s is there twice, or about somebody else", r.ResourceType, e.FullURL)
		}
		urls[e.FullURL] = true
		if r.ResourceType == "Observation" {
			numbers++
		}
		if r.Code.Text == "SDNN" && r.ValueQuantity.Value != "16.001818" {
			t.Errorf("SDNN = %s, want the exact one", r.ValueQuantity.Value)
		}
		for _, ref := range r.Result {
			if !urls[ref.Reference] {
				t.Errorf("the report names %s, which is not there", ref.Reference)
			}
		}
	}
	if numbers < 8 {
		t.Errorf("%d observations", numbers)
	}
}

// TestLengthOfAWindow checks that 30 and 90 minutes are not rounded to whole hours.
func TestLengthOfAWindow(t *testing.T) {
	for minutes, want := range map[int][2]string{5: {"5 min", "5 minutes"}, 30: {"30 min", "30 minutes"}, 60: {"1 h", "1 hour"}, 90: {"90 min", "90 minutes"},
		175: {"175 min", "175 minutes"}, 205: {"3 h", "3 hours"}, 1440: {"24 h", "24 hours"}} {
		d := time.Duration(minutes) * time.Minute
		if got := [2]string{ShortLength(d), formatLength(d)}; got != want {
			t.Errorf("%v = %q, want %q", d, got, want)
		}
	}
}

// TestEveryStatisticHasItsNumbers checks every output format, and that the bundle has no empty
// array, which FHIR forbids.
func TestEveryStatisticHasItsNumbers(t *testing.T) {
	specs := map[stat.Spec][3]string{ // in the sheet, in the bundle, in the lines of a program
		{Statistic: stat.Variance, Signal: stat.RR}:                 {"RR variance,381,ms²,in 1 h", "RR variance between patients", "variance,381."},
		{Statistic: stat.StdDev, Signal: stat.RR}:                   {"SDNN,16,ms,in 1 h", "80404-7", "sdnn,16.001818 ms"},
		{Statistic: stat.Max, Signal: stat.HR}:                      {"Fastest beats (five minutes of them),76,/min,", "Fastest beats", "max,"},
		{Statistic: stat.Max, Signal: stat.RR}:                      {"Longest interval,840,ms,at least", `"\u003e="`, "read from,\"bin 840 to 860 ms"},
		{Statistic: stat.Histogram, Signal: stat.RR, Bins: 16}:      {"780 to 860 ms,17600,", `"text": "780 to 860 ms"`, "780 to 860 ms,17600 beats"},
		{Statistic: stat.Burden, Signal: stat.RR}:                   {"Pauses over 3 s,0,", "Time over 100/min", "fast_share,0"},
		{Statistic: stat.Profile, Signal: stat.RR, Cells: 1}:        {`"Mean heart rate, Wed 10:00",74,/min`, "mean_heart_rate", `"Mean heart rate, Wed 10:00",73.6`},
		{Statistic: stat.Summary, Signal: stat.HR}:                  {"Variance of", "Mean instantaneous rate", "instantaneous_mean,"},
		{Statistic: stat.Arrhythmia, Signal: stat.RR, Rhythm: true}: {"The rhythm cannot be judged: analysable in 0 min of 1 h.", "Pauses over 3 s", "pauses_over_3s,0 pauses"},
	}
	for spec, want := range specs {
		t.Run(string(spec.Statistic)+" of "+string(spec.Signal), func(t *testing.T) {
			in := inputOf(t, spec)
			at := time.Date(2026, 11, 18, 10, 0, 0, 0, time.UTC).Unix()
			must.OK(t, in.Output.Result.Date(at, at+3600, []uint64{4}, 3))
			in.Output.AddFinding()
			o := in.Output
			lines, sheet, bundle := printedAs(t, cli.CSV, o), document(t, in.WriteCSV), bundleOf(t, in, "")
			keep(t, "ward", bundle)
			in.Output.Named, in.Output.Gateways.Synthetic = []string{"p-0001"}, 1
			keep(t, "patient", bundleOf(t, in, "12345"))
			for i, got := range []string{sheet, bundle, lines} {
				if !strings.Contains(got, want[i]) {
					t.Errorf("no %q in %s", want[i], got)
				}
			}
			if empty := regexp.MustCompile(`"\w+": (\[\]|\{\}|""|null)`).FindString(bundle); empty != "" {
				t.Errorf("the bundle has %s", empty)
			}
		})
	}
}

// keep checks the heart rates of a bundle and writes it to $BUNDLES, if that is set, for test/fhir.
func keep(t *testing.T, name, bundle string) {
	t.Helper()
	checkHeartRates(t, bundle)
	if dir := os.Getenv("BUNDLES"); dir != "" {
		testkit.Write(t, filepath.Join(dir, filepath.Base(t.Name())+" "+name+".json"), bundle)
	}
}

// TestHoursSayWhatTheyLeaveOut checks the caveat that a profile counts only accepted beats.
func TestHoursSayWhatTheyLeaveOut(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: 1})
	for rejected, want := range map[uint64]bool{48: false, 17600: true} {
		in.Output.Coverage.RejectedBeats.Count = rejected
		last := valueRows(in.Output)
		if got := strings.Contains(fmt.Sprint(last), "without 50 % of the beats"); got != want {
			t.Errorf("%d rejected: %v", rejected, last)
		}
	}
}

// TestSubject checks the identifier under which a FHIR bundle files the patient.
func TestSubject(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
	if err := in.WriteFHIR(io.Discard, "12345"); err == nil {
		t.Error("a cohort is somebody's patient")
	}
	in.Output.Named = []string{"p-0001"}
	for called, want := range map[string]string{"": `"identifier":[{"system":"urn:statnet:`, "12345": `"identifier":[{"value":"12345"},{"system"`, "urn:oid:1.2.3|12 345": `"identifier":[{"system":"urn:oid:1.2.3","value":"12 345"},{`} {
		data := []byte(bundleOf(t, in, called))
		var text bytes.Buffer
		if err := json.Compact(&text, data); err != nil || !strings.Contains(text.String(), want) {
			t.Errorf("--subject %q: %v, no %s in %.600s", called, err, want, &text)
		}
	}
}

// TestEveryOutputMarksIndividualLevelData also checks that an ordinary cohort result is not marked.
func TestEveryOutputMarksIndividualLevelData(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*Input)
		marked bool
	}{
		{"cohort", func(*Input) {}, false},
		{"individual-level cohort", func(in *Input) { in.Output.Marking = cli.Mark(true) }, true},
		{"by name", func(in *Input) { in.setPatients("p-0001") }, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
			tt.change(&in)
			o := in.Output
			fhir := bundleOf(t, in, "")
			keep(t, "marked", fhir)
			for name, got := range map[string]string{
				"table": printedAs(t, cli.Table, o), "csv": printedAs(t, cli.CSV, o), "json": printedAs(t, cli.JSON, o), "yaml": printedAs(t, cli.YAML, o),
				"page": html.UnescapeString(document(t, in.WriteHTML)), "sheet": document(t, in.WriteCSV), "fhir": fhir,
			} {
				if strings.Contains(got, cli.IndividualLevel) != tt.marked {
					t.Errorf("%s: want it marked: %t, got %.2000s", name, tt.marked, got)
				}
			}
			var bundle struct {
				Entry []struct{ Resource struct{ Meta meta } }
			}
			must.OK(t, json.Unmarshal([]byte(fhir), &bundle))
			for i, e := range bundle.Entry { // a FHIR server files each resource by itself
				if m := e.Resource.Meta; (len(m.Tag) == 1) != tt.marked || len(m.Security) != 0 {
					t.Errorf("resource %d has meta %+v, want it tagged: %t, and not labelled as test data", i, m, tt.marked)
				}
			}
		})
	}
}
