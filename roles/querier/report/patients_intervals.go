package report

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"html/template"
	"slices"
	"strconv"

	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

// intervalColumns are the last columns in the CSV of the statistic patients.
var intervalColumns = []string{"share", "ci95_low", "ci95_high"}

// estimate is a mean or a share with its interval.
type estimate struct {
	label, name, unit string // label is that of the JSON, and unit that for people
	value, share      stat.Decimal
	stat.Interval
	scale    float64 // from the JSON's unit to that for people
	decimals int
	axis     chart.Range
}

func (s spreadRow) estimate() estimate {
	return estimate{label: s.label, name: s.name, unit: cmp.Or(units[s.unit], s.unit), value: s.Mean, Interval: s.Interval(), scale: 1, decimals: s.decimals, axis: s.axis}
}

func (p proportionRow) estimate() estimate {
	return estimate{label: p.label, name: p.name, unit: "%", value: p.Share(), share: p.Share(), Interval: p.Interval(), scale: 100, decimals: 1, axis: chart.Range{High: 100}}
}

func (e estimate) scaled(d stat.Decimal) float64 {
	x, _ := d.Float()
	return e.scale * x
}

func (e estimate) round(d stat.Decimal) string {
	if d.Absent() {
		return absent
	}
	return chart.Grouped(e.scaled(d), e.decimals)
}

func (e estimate) describeInterval() string {
	if e.Low.Absent() {
		return "no CI"
	}
	return "95 % CI " + e.round(e.Low) + " to " + e.round(e.High)
}

func estimatesOf(p *stat.PerPatient) (out []estimate) {
	for _, s := range spreadRows(p) {
		out = append(out, s.estimate())
	}
	for _, x := range proportionRows(p) {
		out = append(out, x.estimate())
	}
	return out
}

// intervalsOf returns the value of [Output.Intervals].
func intervalsOf(p *stat.PerPatient) map[string]stat.Interval {
	out := map[string]stat.Interval{}
	for _, e := range estimatesOf(p) {
		out[e.label] = e.Interval
	}
	return out
}

// drawIntervals returns the chart of the estimates that have an interval, if there are any.
func drawIntervals(p *stat.PerPatient) []template.HTML {
	var all []chart.Estimate
	for _, e := range estimatesOf(p) {
		if !e.Low.Absent() {
			all = append(all, chart.Estimate{Name: e.name + ", " + e.unit, Text: e.round(e.value) + " (" + e.describeInterval() + ")",
				Value: e.scaled(e.value), Low: e.scaled(e.Low), High: e.scaled(e.High), Axis: e.axis})
		}
	}
	if all == nil {
		return nil
	}
	return []template.HTML{chart.Estimates("Means and shares with 95 % confidence intervals", all)}
}

// AddIntervals adds the intervals to a page of the statistic patients that 0.11 has stored, and returns its
// CSV with them. The CSV has the numbers from which they follow. Any other result stays as it is.
func AddIntervals(r *Page, sheet []byte) ([]byte, error) {
	var p stat.PerPatient
	rows, err := csv.NewReader(bytes.NewReader(sheet)).ReadAll()
	if err != nil || len(rows) != 1+len(estimatesOf(&p)) || !slices.Equal(rows[0], perPatientColumns) {
		return sheet, nil //nolint:nilerr // it is another result
	}
	cell := func(row int, column string) string { return rows[1+row][slices.Index(perPatientColumns, column)] }
	count := func(row int, column string) uint64 {
		n, _ := strconv.ParseUint(cell(row, column), 10, 24) // an empty cell is 0
		return n
	}
	spread := func(row int) stat.Spread {
		return stat.Spread{N: count(row, "n"), Mean: stat.Decimal(cell(row, "mean")), SD: stat.Decimal(cell(row, "sd"))}
	}
	share := func(row int) stat.Proportion { return stat.Proportion{Count: count(row, "count"), N: count(row, "n")} }
	p = stat.PerPatient{HeartRate: spread(0), SDNN: spread(1), RMSSD: spread(2), RejectedPercent: spread(3), Irregular: share(4), Pauses: share(5)}
	r.Figures, r.Charts, r.Remarks = perPatientFigures(&p), drawIntervals(&p), append(r.Remarks, joinSentences(whatIsAPause, intervalMethods))
	rows[0] = append(rows[0], intervalColumns...)
	for i, e := range estimatesOf(&p) {
		rows[1+i] = append(rows[1+i], string(e.share), string(e.Low), string(e.High))
	}
	var out bytes.Buffer
	err = cli.WriteCSV(&out, rows)
	return out.Bytes(), err
}
