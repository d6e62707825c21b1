package report

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

// patientsInput returns a result of the statistic patients for a cohort of eleven. It is audited from ten on.
func patientsInput(t *testing.T, f stat.FigureSums) Input {
	t.Helper()
	spec := stat.Spec{Statistic: stat.Patients, Signal: stat.RR}
	result, err := stat.ComputeCohort(spec, stat.Sums{Sel: spec.Selection(), Patients: f.Analysable, Figures: f}, 10)
	must.OK(t, err)
	in := emptyInput()
	in.Purpose, in.Output.Subject, in.Output.Gateways = "research", Subject{Cohort: "study", Eligible: 11}, Gateways{Asked: 2, Included: 2}
	in.setResult(result)
	in.Output.NoteUnrecorded()
	in.Output.Mark(f.Observed < 10)
	usedUp := int(f.Observed)
	if in.Output.IndividualLevel {
		usedUp = 0
	}
	in.Output.NotePerPatient(usedUp)
	return in
}

// tenPatients has one patient without an analysable epoch.
var tenPatients = stat.FigureSums{Observed: 10, Paused: 2, Analysable: 9, Irregular: 1,
	Rate: stat.FigureSum{Sum: 7180, Squares: 5_250_721}, Rejected: stat.FigureSum{Sum: 12_500, Squares: 102_000_000},
	SDNN: stat.FigureSum{Sum: 11_133, Squares: 19_551_521}, RMSSD: stat.FigureSum{Sum: 3519, Squares: 1_802_817}}

func TestPatientsInTheTerminalAndAsCSV(t *testing.T) {
	for name, sums := range map[string]stat.FigureSums{
		"patients":            tenPatients,
		"patients-unanalysed": {Observed: 1, Rate: stat.FigureSum{Sum: 718, Squares: 718 * 718}, Rejected: stat.FigureSum{Sum: 10_000, Squares: 100_000_000}},
	} {
		in := patientsInput(t, sums)
		text, sheet := printedAs(t, cli.Table, in.Output), printedAs(t, cli.CSV, in.Output)
		golden(t, name+".txt", text)
		golden(t, name+".csv", sheet)
		must.Equal(t, document(t, in.WriteCSV), sheet)
		for _, claim := range []string{"accepted,", "of the window", "not opened", "0 of 0"} {
			must.Lacks(t, text, claim)
		}
	}
}

func TestAStudysHeadlineCountsEveryMemberThatItLacks(t *testing.T) {
	o := patientsInput(t, tenPatients).Output
	o.Eligible, o.IsOfStudy, o.Partial = 13, true, &Shortfall{Title: "Partial result: lacks 1 of 13 patients."}
	o.NotePerPatient(10)
	must.Equal(t, o.Partial.Title, "Partial result: lacks 3 of 13 patients.")
}

func TestAnErasureLeavesNothingToRepair(t *testing.T) {
	s := Shortfall{Missing: []MissingPart{{Reason: "erased", IsOfStudy: true}}}
	must.Contains(t, s.Next(), "report how many members")
	s.Missing = append(s.Missing, MissingPart{Reason: "gateway_silent"})
	must.Equal(t, s.Next(), "statnet status")
}

func TestPatientsAsJSON(t *testing.T) {
	var got map[string]json.RawMessage
	must.OK(t, json.Unmarshal([]byte(printedAs(t, cli.JSON, patientsInput(t, tenPatients).Output)), &got))
	for name, want := range map[string]string{"schema": `"statnet.query.v1"`, "patients": "10", "value": "null", "beats": "null", "finding": ""} {
		must.Equal(t, string(got[name]), want)
	}
	must.Contains(t, string(got["per_patient"]), `"mean": 71.8`)
	var intervals map[string]stat.Interval
	must.OK(t, json.Unmarshal(got["ci95"], &intervals))
	must.Equal(t, len(intervals), 6)
	must.Equal(t, intervals["sdnn"], stat.Interval{Low: "58.363216", High: "189.036784"})
	must.Equal(t, intervals["pauses"], stat.Interval{Low: "0.056682", High: "0.509838"})
	must.Contains(t, string(got["notes"]), "1 member of the cohort (withdrawn, without a recording, or without an analysable epoch)", "1 patient without an analysable epoch", "bigeminy", "has used up these 10 patients")
}

func TestPatientsAsAPage(t *testing.T) {
	in := patientsInput(t, tenPatients)
	page := in.Page()
	must.Equal(t, page.Finding, nil)
	must.Equal(t, len(page.Table.Rows), 0)
	must.Equal(t, page.Figures[0], Figure{Name: "Heart rate", Value: "71.8", Unit: "/min", Detail: "95 % CI 64.4 to 79.2; SD 10.3; 10 patients"})
	must.Equal(t, page.Figures[4], Figure{Name: "Irregular rhythm", Value: "1", Unit: "of 9 patients", Detail: "11.1 %; 95 % CI 2.0 to 43.5 %"})
	must.Equal(t, len(page.Figures), 6)
	must.Contains(t, page.Caution, "leaves out 1 member")
	must.Lacks(t, page.Caution, "counts once")
	in.Output.RecordedTime = "1 h 00 min per patient"
	html := document(t, in.WriteHTML)
	for _, want := range []string{`soft">Each patient counts once`, `"note soft">95 % CI 64.4`, `>123.7 (95 % CI 58.4 to 189.0)</text>`, `>Pauses or missed beats, %</text>`, `soft">Recorded: 1 h 00 min`, `soft">This result has used up`} {
		if !strings.Contains(html, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

func TestTheCaveatsOfPatientsStandBesideItsCSV(t *testing.T) {
	var beside strings.Builder
	PrintBesideCSV(&beside, inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR}).Output)
	must.Equal(t, beside.String(), "")
	o := patientsInput(t, tenPatients).Output
	o.RecordedTime = "1 h 00 min per patient"
	PrintBesideCSV(&beside, o)
	must.Contains(t, beside.String(), "recorded: 1 h 00 min", "NO PROOFS: ", "without an analysable epoch", "bigeminy", "used up: these 10 patients")
}

func TestAStoredResultOfPatientsGetsItsIntervals(t *testing.T) {
	for _, sums := range []stat.FigureSums{tenPatients, {Observed: 1, Rate: stat.FigureSum{Sum: 718, Squares: 718 * 718}}} {
		in := patientsInput(t, sums)
		in.Output.Cohort = "=a;=b"
		want := document(t, in.WriteCSV)
		for _, stored := range []string{regexp.MustCompile(`(,[^,\n]*){3}\n`).ReplaceAllString(want, "\n"), want} {
			var page Page
			sheet, err := AddIntervals(&page, []byte(stored))
			must.OK(t, err)
			must.Equal(t, string(sheet), want)
			if stored == want {
				must.Equal(t, page, Page{})
				continue
			}
			must.Equal(t, page.Figures, in.Page().Figures)
			must.Equal(t, page.Charts, in.Page().Charts)
		}
	}
}
