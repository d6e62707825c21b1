package querier

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/internal/page"
	"statnet/stat"
	"statnet/test/testkit"
)

func init() { time.Local = time.UTC } // what people read is in their own time

// TestPage: what a specialist reads, from nowhere else, and small enough to be mailed.
func TestPage(t *testing.T) {
	for statistic, want := range map[stat.Statistic][]string{
		stat.Summary:    {"Heart rhythm of ward-a, 1 hour", "4 of 6 patients", "2 of 3 gateways answered", "Gateway gw-3 is missing", "SDNN", "RR intervals", "within patients"},
		stat.Arrhythmia: {"The sums of 1 h show no slow, fast or irregular rhythm.", "not a medical device"},
	} {
		q, a := answeredTo(t, stat.Question{Statistic: statistic, Signal: stat.RR})
		data, err := q.document("x.html", "", q.output(a), a)
		if err != nil || len(data) > 300_000 {
			t.Fatalf("%s: %d bytes, %v", statistic, len(data), err)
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

// TestNoBrokenText: a count names its time in words, and nothing is hidden of one patient, in stored pages too.
func TestNoBrokenText(t *testing.T) {
	if f := (field{exact: "22", over: "161 min"}).figure(); f.Value != "22" || f.Unit != "in 161 min" {
		t.Errorf("the figure reads %q %q, want 22 in 161 min", f.Value, f.Unit)
	}
	q, a := answeredTo(t, stat.Question{Statistic: stat.Summary, Signal: stat.RR})
	a.Ask.Patients, a.Query.Minimum = nil, 1
	if note := q.page(q.output(a), a).Note; note != "" {
		t.Errorf("with a minimum of one patient the page says %q", note)
	}
	stored := page.Report{Note: "What describes fewer than 1 patients is hidden.", Figures: []page.Figure{{Value: "22", Unit: ", 161 min"}}}
	if repairText(&stored); stored.Note != "" || stored.Figures[0].Unit != "in 161 min" {
		t.Errorf("the stored page is repaired to %+v", stored)
	}
}

// TestNamesStayText in every kind of document.
func TestNamesStayText(t *testing.T) {
	for _, name := range []string{`<script>alert(1)</script>`, `"><img src=x onerror=y>`, `=1+1`, "@SUM(1)", "Müller & Söhne"} {
		q, a := answeredTo(t, stat.Question{Statistic: stat.Summary, Signal: stat.RR})
		a.Query.Record.Cohort = name
		a.Ask.Patients = nil
		o := q.output(a)
		if page := document(t, q, "x.html", "", o, a); strings.Contains(page, "<script") || strings.Contains(page, "<img") {
			t.Errorf("%s is markup in the page", name)
		}
		document(t, q, "x.csv", "", o, a)
		var b struct {
			Entry []struct{ Resource struct{ Name string } }
		}
		if err := json.Unmarshal([]byte(document(t, q, "x.json", "", o, a)), &b); err != nil || b.Entry[0].Resource.Name != name {
			t.Errorf("%s is %q in the bundle, %v", name, b.Entry[0].Resource.Name, err)
		}
	}
	if got, err := written([][]string{{"=1+1", "-0.5"}, {"@SUM(1)"}}); err != nil || string(got) != "'=1+1,-0.5\n'@SUM(1),\n" {
		t.Errorf("the sheet is %q, %v; want formulas as text", got, err)
	}
}

// TestRefusedPage: after a failed check no digit can be taken for a result.
func TestRefusedPage(t *testing.T) {
	q, a := answeredTo(t, stat.Question{Statistic: stat.Mean, Signal: stat.RR})
	cause := &cli.Error{Code: cli.VerificationFailed, What: "VERIFICATION FAILED: share of server/s2 rejected (leaf 41236)", Cause: "proof does not verify", Next: "statnet status"}
	data := string(q.failure("x.html", a.Ask, cause))
	if !strings.Contains(data, "No result: a check failed") || !strings.Contains(data, "leaf 41236") {
		t.Fatalf("the page is %.200s", data)
	}
	body := data[strings.Index(data, "<body>"):]
	body = regexp.MustCompile(`(?s)<section class="check ident".*?</section>`).ReplaceAllString(body, "")
	body = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(body, "")
	if digit := regexp.MustCompile(`.{0,30}[0-9].{0,30}`).FindString(body); digit != "" {
		t.Errorf("outside what names the failure stands %q", digit)
	}
	for _, file := range []string{"x.csv", "x.json"} {
		if got := q.failure(file, a.Ask, cause); got != nil {
			t.Errorf("%s about a failed check: %q", file, got)
		}
	}
	if got := q.failure("x.html", a.Ask, errors.New("no network")); got != nil {
		t.Error("a page about a question that nobody answered")
	}
}

// TestBundle has every number exactly, under one subject.
func TestBundle(t *testing.T) {
	q, a := answeredTo(t, stat.Question{Statistic: stat.Summary, Signal: stat.RR})
	a.Ask.Patients = []string{"p-0001"}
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
	if err := json.Unmarshal([]byte(document(t, q, "x.json", "", q.output(a), a)), &b); err != nil {
		t.Fatal(err)
	}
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

// TestLengthOfAWindow: half an hour is no hour, and 90 minutes are no two.
func TestLengthOfAWindow(t *testing.T) {
	for minutes, want := range map[int][2]string{5: {"5 min", "5 minutes"}, 30: {"30 min", "30 minutes"}, 60: {"1 h", "1 hour"}, 90: {"90 min", "90 minutes"},
		175: {"175 min", "175 minutes"}, 205: {"3 h", "3 hours"}, 1440: {"24 h", "24 hours"}} {
		d := time.Duration(minutes) * time.Minute
		if got := [2]string{ShortLength(d), length(d)}; got != want {
			t.Errorf("%v = %q, want %q", d, got, want)
		}
	}
}

// TestEveryStatisticHasItsNumbers in every document, and no list of nothing, which FHIR
// forbids.
func TestEveryStatisticHasItsNumbers(t *testing.T) {
	questions := map[stat.Question][3]string{ // in the sheet, in the bundle, in the lines of a program
		{Statistic: stat.Variance, Signal: stat.RR}:                 {"RR variance,381,ms²,in 1 h", "RR variance between patients", "variance,381."},
		{Statistic: stat.StdDev, Signal: stat.RR}:                   {"SDNN,16,ms,in 1 h", "80404-7", "sdnn,16.001818 ms"},
		{Statistic: stat.Max, Signal: stat.HR}:                      {"Fastest beats (five minutes of them),76,/min,", "Fastest beats", "max,"},
		{Statistic: stat.Max, Signal: stat.RR}:                      {"Longest interval,840,ms,at least", `"\u003e="`, "read from,\"bin 840 to 860 ms"},
		{Statistic: stat.Histogram, Signal: stat.RR, Bins: 16}:      {"780 to 860 ms,17600,", `"text": "780 to 860 ms"`, "780 to 860 ms,17600 beats"},
		{Statistic: stat.Burden, Signal: stat.RR}:                   {"Pauses over 3 s,0,", "Time over 100 /min", "fast_share,0"},
		{Statistic: stat.Profile, Signal: stat.RR, Cells: 1}:        {`"Mean heart rate, Wed 10:00",74,/min`, "mean_heart_rate", `"Mean heart rate, Wed 10:00",73.6`},
		{Statistic: stat.Summary, Signal: stat.HR}:                  {"Variance of", "Mean of single rates", "instantaneous_mean,"},
		{Statistic: stat.Arrhythmia, Signal: stat.RR, Rhythm: true}: {"The rhythm cannot be judged: analysable in 0 min of 1 h.", "Pauses over 3 s", "pauses_over_3s,0 pauses"},
	}
	for question, want := range questions {
		t.Run(string(question.Statistic)+" of "+string(question.Signal), func(t *testing.T) {
			q, a := answeredTo(t, question)
			at := time.Date(2026, 11, 18, 10, 0, 0, 0, time.UTC).Unix()
			if err := a.Result.Date(at, at+3600, []uint64{4}, 3); err != nil {
				t.Fatal(err)
			}
			o := q.output(a)
			lines, sheet, bundle := printedAs(t, cli.CSV, o), document(t, q, "x.csv", "", o, a), document(t, q, "x.json", "", o, a)
			keep(t, "ward", bundle)
			a.Ask.Patients, o.Providers.Synthetic = []string{"p-0001"}, 1
			keep(t, "patient", document(t, q, "x.json", "12345", o, a))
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

// TestHoursSayWhatTheyLeaveOut: cells of a profile know accepted beats only.
func TestHoursSayWhatTheyLeaveOut(t *testing.T) {
	q, a := answeredTo(t, stat.Question{Statistic: stat.Profile, Signal: stat.RR, Cells: 1})
	for rejected, want := range map[uint64]bool{48: false, 17600: true} {
		a.Result.RejectedBeats.Count = rejected
		last := lines(q.output(a))
		if got := strings.Contains(fmt.Sprint(last), "without 50 % of the beats"); got != want {
			t.Errorf("%d rejected: %v", rejected, last)
		}
	}
}

// TestSubject: the record files an answer under what it calls the patient.
func TestSubject(t *testing.T) {
	q, a := answeredTo(t, stat.Question{Statistic: stat.Mean, Signal: stat.RR})
	if _, err := q.document("x.json", "12345", q.output(a), a); err == nil {
		t.Error("a cohort is somebody's patient")
	}
	for called, want := range map[string]string{"12345": "", "urn:oid:1.2|": "--subject urn:oid:1.2|: has no value, e.g. 'urn:oid:1.2|12345'"} {
		if got := (&delivery{report: "x.json", subject: called}).wrong(); got != want {
			t.Errorf("--subject %s: %q, want %q", called, got, want)
		}
	}
	a.Ask.Patients = []string{"p-0001"}
	for called, want := range map[string]string{"": `"identifier":[{"system":"urn:statnet:`, "12345": `"identifier":[{"value":"12345"},{"system"`, "urn:oid:1.2.3|12 345": `"identifier":[{"system":"urn:oid:1.2.3","value":"12 345"},{`} {
		data, err := q.document("x.json", called, q.output(a), a)
		var text bytes.Buffer
		if err := errors.Join(err, json.Compact(&text, data)); err != nil || !strings.Contains(text.String(), want) {
			t.Errorf("--subject %q: %v, no %s in %.600s", called, err, want, &text)
		}
	}
}
