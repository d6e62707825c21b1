package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"statnet/internal/cli"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

// hour is one hour of a series or one cell of a profile.
type hour struct {
	chart.Hour
	to       time.Time
	rate     stat.Decimal // 1/min; empty if unknown
	burden   stat.Decimal // share of its epochs that are irregular; of one patient only
	patients *stat.Cell
	noBeats  bool // no patient has a heartbeat in it

	signalMean, signalDeviation stat.Quantity // of a series only

	inAF, readable uint64 // seconds, in the epochs of a trend that were searched for AF
}

// hoursOf returns the hours of a series, a profile or one patient's trend, and nil for other
// results.
func hoursOf(o Output) (out []hour) {
	switch v := o.Value.Object.(type) {
	case Trends:
		if len(v) == 1 {
			out = hoursOfTrend(v[0].Unpack(), o.Window.From, o.Window.To)
		}
	case []stat.SeriesPoint:
		for _, p := range v {
			h := hourOf(p.From, p.To, p.HeartRate.Value, p.Patients, p.Beats)
			h.signalMean, h.signalDeviation = p.Mean, p.StdDev
			mean, _ := p.Mean.Value.Float()
			if deviation, ok := p.StdDev.Value.Float(); ok && h.Known && mean > 0 {
				h.Low, h.High = h.Mean/(1+deviation/mean), h.Mean*(1+deviation/mean)
			}
			out = append(out, h)
		}
	case []stat.ProfileCell:
		for _, c := range v {
			h := hourOf(c.From, c.To, c.HeartRate.Value, c.Patients, c.Beats)
			if c.AnalysableSeconds != nil && c.IrregularBurden != nil {
				h.burden = *c.IrregularBurden
				burden, _ := h.burden.Float()
				h.Epochs, h.Analysable = int(c.To-c.From)/stat.EpochSeconds, int(*c.AnalysableSeconds/stat.EpochSeconds)
				h.Irregular = int(math.Round(burden * float64(h.Analysable)))
			}
			out = append(out, h)
		}
	}
	return out
}

func hourOf(from, to int64, rate stat.Decimal, patients, beats *stat.Cell) hour {
	h := hour{From: localTime(from), to: localTime(to), rate: rate, patients: patients, noBeats: beats != nil && *beats == stat.Cell{}}
	h.Mean, h.Known = rate.Float()
	h.Low, h.High = h.Mean, h.Mean
	return h
}

func localTime(seconds int64) time.Time { return time.Unix(seconds, 0).Local() }

// These name a rate of a profile that omits the rejected beats, and may be far from the heart rate.
const acceptedRate, acceptedRateLabel = "Rate of the accepted beats", "accepted_rate"

// lacksRejected reports whether a result is a profile whose number of rejected beats is suppressed.
func (o Output) lacksRejected() bool {
	return o.Statistic == stat.Profile && o.Coverage.RejectedBeats.Closed
}

// describeProfileRates says that a profile's rates may differ from the heart rate. It returns "" if few
// beats were rejected, and for any other statistic.
func describeProfileRates(o Output) string {
	switch rejected := describeRejected(o); {
	case o.Statistic != stat.Profile:
	case o.lacksRejected():
		return "all rates count only the accepted beats, because the number of rejected ones is suppressed"
	case rejected != "":
		return "the hourly rates are computed " + rejected + ", so they are not the heart rate"
	}
	return ""
}

// fields returns the hour's rate and burden, as far as they are known.
func (h *hour) fields(o Output) (out []field) {
	rate := field{label: "heart_rate", name: displayNames["heart_rate"], exact: h.rate, unit: "1/min", hour: h}
	if describeProfileRates(o) != "" {
		rate.label, rate.name = acceptedRateLabel, acceptedRate
		if rejected := describeRejected(o); rejected != "" {
			rate.note = rejected + " of the window"
		}
	}
	if !h.rate.Absent() {
		out = append(out, rate)
	}
	if !h.burden.Absent() {
		out = append(out, field{label: "irregular_burden", name: displayNames["irregular_burden"], exact: h.burden, unit: "1", hour: h})
	}
	return out
}

func (h *hour) afPercent() string { return percent(float64(h.inAF) / float64(max(h.readable, 1))) }

// gapReason says why an hour has no rate.
func (h *hour) gapReason() string {
	if h.noBeats {
		return "not recorded"
	}
	return "no answer"
}

const meanColumn = "Mean, /min"

// hourColumns are the columns of the table of hours. A column without any value is omitted.
var hourColumns = []struct {
	head string
	cell func(h hour) string
}{
	{meanColumn, func(h hour) string { return orAbsent(h.Known, chart.Grouped(h.Mean, 0)) }},
	{"±1 SD, /min", func(h hour) string {
		return orAbsent(h.High > h.Low, chart.Grouped(h.Low, 0)+" to "+chart.Grouped(h.High, 0))
	}},
	{"Patients", func(h hour) string {
		if h.patients == nil {
			return absent
		}
		return h.patients.String()
	}},
	{"AF burden, %", func(h hour) string { return orAbsent(h.readable > 0, h.afPercent()) }},
	{"Irregular epochs", func(h hour) string { return orAbsent(h.Epochs > 0, fmt.Sprintf("%d of %d", h.Irregular, h.Analysable)) }},
}

func orAbsent(known bool, text string) string {
	if known {
		return text
	}
	return absent
}

// profileOf returns the hours as a chart and a table, or nil if there are none.
func profileOf(o Output) *Profile {
	hours := hoursOf(o)
	if len(hours) == 0 {
		return nil
	}
	if o.Statistic == stat.Profile && rhythmOf(o).mayHideIrregular() {
		for i := range hours {
			hours[i].Epochs, hours[i].Analysable, hours[i].Irregular = 0, 0, 0
		}
	}
	p := &Profile{Table: Table{Head: []string{"From"}}}
	clock := ClockUntil(o.Window.To, 2*longestDay) // each row has its day
	for _, h := range hours {
		p.Hours, p.Table.Rows = append(p.Hours, h.Hour), append(p.Table.Rows, Row{Name: clock(h.From)})
	}
	for _, c := range hourColumns {
		var cells []string
		for _, h := range hours {
			cells = append(cells, c.cell(h))
		}
		if !slices.ContainsFunc(cells, func(text string) bool { return text != absent }) {
			continue
		}
		if c.head == meanColumn && o.Statistic == stat.Profile {
			c.head = "Accepted beats, /min"
		}
		p.Table.Head = append(p.Table.Head, c.head)
		for i, text := range cells {
			p.Table.Rows[i].Cells = append(p.Table.Rows[i].Cells, text)
		}
	}
	draw := chart.Profile
	if o.Statistic == stat.Profile {
		draw = chart.AcceptedProfile
	}
	p.Chart = draw(p.Hours)
	return p
}

// extremeHours returns figures for the slowest and the fastest hour.
func extremeHours(hours []chart.Hour) []Figure {
	known := slices.DeleteFunc(slices.Clone(hours), func(h chart.Hour) bool { return !h.Known })
	if len(known) == 0 {
		return nil
	}
	each := "hour"
	if n := chart.Length(hours); n > 1 {
		each = fmt.Sprintf("%d hours", n)
	}
	faster := func(a, b chart.Hour) int { return cmp.Compare(a.Mean, b.Mean) }
	layout := timeOfDay
	if len(hours)*chart.Length(hours) > int(longestDay.Hours()) {
		layout = "Mon 2 Jan " + timeOfDay
	}
	figure := func(name string, h chart.Hour) Figure {
		return Figure{Name: name + " " + each + ", from " + cli.FormatClock(h.From, layout), Value: chart.Grouped(h.Mean, 0), Unit: "/min"}
	}
	return []Figure{figure("Slowest", slices.MinFunc(known, faster)), figure("Fastest", slices.MaxFunc(known, faster))}
}
