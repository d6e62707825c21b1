package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/queriertest"
)

// everySum returns each statistic of sums with each signal and each form that it has.
func everySum() (out []stat.Spec) {
	for _, s := range stat.Statistics() {
		base := map[stat.Statistic]stat.Spec{stat.Quantile: {QuantilePPM: 900_000}, stat.Profile: {Cells: 1}}[s]
		for form := range 6 {
			spec := base
			spec.Statistic, spec.Signal, spec.Rhythm, spec.All = s, []stat.Signal{stat.RR, stat.HR}[form%2], form/2 == 1, form/2 == 2
			if s != stat.Trend && spec.Validate() == nil {
				out = append(out, spec)
			}
		}
	}
	return out
}

// resultOf returns an input with the result of sums, in a cluster whose minimum cohort size is k.
func resultOf(t *testing.T, spec stat.Spec, sums stat.Sums, k uint64) Input {
	t.Helper()
	in := emptyInput()
	in.Output.Window.From, in.Output.Window.To = in.Output.Window.From.Truncate(time.Hour), in.Output.Window.To.Truncate(time.Hour)
	from, to := in.Output.Window.From.Unix(), in.Output.Window.To.Unix()
	r, err := stat.ComputeCohort(spec, sums, k)
	must.OK(t, err)
	must.OK(t, r.Date(from, to, []uint64{sums.Patients}, k))
	if spec.Statistic == stat.Series {
		hour := r
		r, err = stat.Join([]stat.Window{{From: from, To: to}}, []*stat.Result{&hour})
		must.OK(t, err)
		r.Signal = spec.Signal
	}
	in.setResult(r)
	return in
}

// savedNumber is a value in a file, in the unit of the page.
type savedNumber struct {
	name  string
	value float64
}

func numbersInSheet(rows [][]string) (out []savedNumber) {
	for _, row := range rows {
		if x, err := strconv.ParseFloat(row[1], 64); err == nil {
			out = append(out, savedNumber{row[0], x})
		}
	}
	return out
}

func numbersInBundle(b fhirBundle) (out []savedNumber) {
	for _, e := range b.Entries {
		if q := e.Resource.Value; q != nil {
			x, _ := q.Value.Float64()
			if scale, ok := map[string]float64{"1": 100, "s": 1.0 / 3600}[q.Code]; ok {
				x *= scale
			}
			out = append(out, savedNumber{e.Resource.Code.Text, x})
		}
	}
	return out
}

var significantWord = regexp.MustCompile(`(?i)[a-z]{4,}|\bsd\b|pnn50`)

// takeNumber removes the number that rounds to a page's figure and shares a word with its name.
func takeNumber(t *testing.T, file string, all []savedNumber, f Figure) []savedNumber {
	t.Helper()
	digits := strings.ReplaceAll(f.Value[strings.LastIndex(f.Value, " ")+1:], "\u202f", "")
	_, decimals, _ := strings.Cut(digits, ".")
	i := slices.IndexFunc(all, func(n savedNumber) bool {
		isInName := func(word string) bool { return strings.Contains(strings.ToLower(n.name), strings.ToLower(word)) }
		return fmt.Sprintf("%.*f", len(decimals), n.value+1e-9) == digits && slices.ContainsFunc(significantWord.FindAllString(f.Name, -1), isInName)
	})
	if i < 0 {
		t.Errorf("the %s lacks %s: %s", file, f.Name, f.Value)
		return all
	}
	return slices.Delete(all, i, i+1)
}

func TestSavedFilesHaveThePagesFiguresAndTime(t *testing.T) {
	level.SkipIfQuick(t)
	for _, spec := range everySum() {
		for _, whom := range []string{"cohort", "patient", "irregular patient"} {
			t.Run(fmt.Sprintf("%s %s of a %s", spec.Statistic, spec.Params(), whom), func(t *testing.T) {
				sums := queriertest.Sums(t, spec)
				if whom != "cohort" {
					one := queriertest.OneHour(800)
					if whom == "irregular patient" {
						one.REJ = 1500
					}
					sums = sumsOf(t, spec, one)
				}
				in := resultOf(t, spec, sums, 1)
				if whom != "cohort" {
					in.setPatients("p-1")
				}
				checkSavedFiles(t, in)
			})
		}
	}
}

func sumsOf(t *testing.T, spec stat.Spec, patients ...stat.Totals) stat.Sums {
	t.Helper()
	part, err := stat.EncodeProfile(patients, []stat.CellSums{stat.SumCell(patients)}, spec.Selection())
	must.OK(t, err)
	coeffs := make([]uint32, stat.K)
	for i, c := range part {
		coeffs[i] = uint32(c)
	}
	sums, err := stat.Decode(coeffs, spec.Selection())
	must.OK(t, err)
	return sums
}

func checkSavedFiles(t *testing.T, in Input) {
	t.Helper()
	page, sheet, text := in.Page().ForDisplay(), document(t, in.WriteCSV), bundleOf(t, in, "")
	keep(t, "saved", text)
	rows, err := csv.NewReader(strings.NewReader(sheet)).ReadAll()
	must.OK(t, err)
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))

	figures := slices.Clone(page.Figures)
	for _, row := range page.Table.Rows {
		figures = append(figures, Figure{Name: row.Name, Value: row.Cells[0]})
	}
	if page.Profile != nil {
		figures = append(figures, Figure{Name: "rate", Value: page.Profile.Table.Rows[0].Cells[0]})
	}
	inSheet, inBundle := numbersInSheet(rows), numbersInBundle(bundle)
	names := map[string]bool{}
	for _, n := range inSheet {
		if names[n.name] {
			t.Errorf("the CSV has two rows %s", n.name)
		}
		names[n.name] = true
	}
	afterQuery := rows[slices.IndexFunc(rows, func(row []string) bool { return row[0] == "query" }):]
	must.Equal(t, len(numbersInSheet(afterQuery)), 1) // the eligible patients
	if in.Output.AllIntervals != nil {
		must.Equal(t, inSheet[0].name, page.Figures[0].Name)
	}
	must.Lacks(t, text, `"text": "Beats rejected"`) // in the CSV, that is their number
	for _, f := range figures {
		inSheet, inBundle = takeNumber(t, "CSV", inSheet, f), takeNumber(t, "bundle", inBundle, f)
	}

	report := bundle.Entries[len(bundle.Entries)-1].Resource
	must.Equal(t, page.When, "Wed 18 Nov 2026, 10:00 to 11:00 UTC")
	must.Contains(t, sheet, "from,2026-11-18 10:00 UTC", "to,2026-11-18 11:00 UTC", page.Title)
	must.Equal(t, FormatWindow(report.Effective.Start, report.Effective.End), page.When)
	must.Equal(t, strings.HasPrefix(page.Title, NameOf(in.Output.Statistic, in.Output.Signal)), true)
	must.Lacks(t, sheet, "Deviation of all beats")
	if page.Finding != nil {
		must.Contains(t, sheet, "\nfinding,", page.Finding.Title)
		must.Contains(t, report.Conclusion, page.Finding.Title)
	}
}

func TestATrendsBundleHasTheMeanRateAndTheVarianceOfItsPage(t *testing.T) {
	in := emptyInput()
	first := in.Output.Window.From.Unix() / stat.EpochSeconds
	in.setPatients("p-1")
	in.setTrends(t, []stat.PatientTrend{stat.TrendOf("p-1", "gw-1", []stat.Epoch{
		{Number: first, N: 333, S1: 333 * 900, S2: 333 * 900 * 900, OBS: 300},
		{Number: first + 1, N: 273, S1: 273 * 1100, S2: 273 * 1100 * 1100, OBS: 300, REJ: 100},
	})})
	text := bundleOf(t, in, "")
	keep(t, "trend", text)
	var bundle fhirBundle
	must.OK(t, json.Unmarshal([]byte(text), &bundle))
	shown := regexp.MustCompile(`<dt>(Mean rate|RR variance)</dt><dd>([^ <]+)`).FindAllStringSubmatch(document(t, in.WriteHTML), -1)
	must.Equal(t, len(shown), 2)
	for _, f := range shown {
		takeNumber(t, "bundle", numbersInBundle(bundle), Figure{Name: f[1], Value: f[2]})
	}
	must.Contains(t, text, "without 14 % of the beats")
}

func TestEachHourOfALongSeriesHasItsOwnRow(t *testing.T) {
	for days, want := range map[int]string{7: `"Mean heart rate, Wed 10:10"`, 8: `"Mean heart rate, Wed 25 Nov 10:10"`} {
		in := emptyInput()
		w := &in.Output.Window
		w.To = w.From.AddDate(0, 0, days)
		var hours []stat.SeriesPoint
		for at := w.From.Unix(); at < w.To.Unix(); at += 3600 {
			hours = append(hours, stat.SeriesPoint{From: at, To: at + 3600, HeartRate: stat.Quantity{Value: "75"}})
		}
		in.setResult(stat.Result{Statistic: stat.Series, Signal: stat.RR, Value: stat.Value{Object: hours}})
		must.Equal(t, strings.Count(document(t, in.WriteCSV), want), 1)
	}
}

func TestAResultWithoutAValueGivesTheTerminalsReason(t *testing.T) {
	level.SkipIfQuick(t)
	regular, outliers, rejected := queriertest.OneHour(800), queriertest.OneHour(800), stat.Totals{REJ: 900, OBS: 3600}
	outliers.Accept(400, 0)
	outliers.Accept(1600, 0)
	check := func(t *testing.T, spec stat.Spec, reason string, patients ...stat.Totals) {
		in := resultOf(t, spec, sumsOf(t, spec, patients...), 3)
		bundle := bundleOf(t, in, "")
		keep(t, "absent", bundle)
		for name, text := range map[string]string{"terminal": oneLine(printedAs(t, cli.Table, in.Output)),
			"page": html.UnescapeString(document(t, in.WriteHTML)), "CSV": document(t, in.WriteCSV), "bundle": bundle} {
			if !strings.Contains(strings.ToLower(text), reason) {
				t.Errorf("the %s does not say %q", name, reason)
			}
		}
	}
	for _, spec := range everySum() {
		name := fmt.Sprintf("%s %s", spec.Statistic, spec.Params())
		t.Run(name+" of too few", func(t *testing.T) {
			reason := "fewer than 3 patients have beats in this window"
			if spec.Statistic == stat.Series {
				reason = "1 of 1 hours describe too few patients"
			}
			check(t, spec, reason, regular, regular)
		})
		if spec.Signal == stat.RR && (spec.Statistic == stat.Min || spec.Statistic == stat.Max) {
			t.Run(name+" in a small bin", func(t *testing.T) {
				check(t, spec, "the bin that holds this value has fewer than 3 beats", regular, regular, outliers)
			})
		}
		if slices.Contains([]stat.Statistic{stat.Mean, stat.Variance, stat.RMSSD, stat.Median}, spec.Statistic) && spec.Signal == stat.RR && !spec.All {
			t.Run(name+" without accepted beats", func(t *testing.T) { check(t, spec, "no accepted beats in this window", rejected) })
		}
		must.Lacks(t, document(t, resultOf(t, spec, queriertest.Sums(t, spec), 3).WriteHTML), "No value")
	}
}

func TestAPageNamesItsReceiptWithoutAFolder(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Mean, Signal: stat.RR})
	for path, want := range map[string]string{
		"/home/anna/dr-a/queries/" + in.Output.QueryID + "/receipt.tar": "statnet-0c63db3099cd4faf-receipt.tar",
		`C:\Users\Anna B\queries\` + in.Output.QueryID + `\receipt.tar`: "statnet-0c63db3099cd4faf-receipt.tar",
		"/home/anna/monday.tar": "monday.tar",
		"monday.tar":            "monday.tar",
	} {
		in.Output.Verification.Receipt = path
		must.Equal(t, regexp.MustCompile(`statnet ledger verify [^<]*`).FindString(document(t, in.WriteHTML)), "statnet ledger verify "+want)
	}
}
