package querier

import (
	"strconv"
	"strings"
	"time"

	"statnet/internal/chart"
	"statnet/internal/cli"
	"statnet/internal/page"
	"statnet/stat"
)

// verdict is a finding in one word.
func (f CourseFinding) verdict() string {
	switch {
	case f.Look:
		return "look"
	case f.Unjudged:
		return "unclear"
	}
	return "none"
}

func recordedText(c stat.PatientCourse) string {
	return chart.Grouped(float64(c.RecordedSeconds)/3600, 1) + " h"
}

func rateText(d stat.Decimal) string {
	rate, ok := d.Float()
	return either(ok, chart.Grouped(rate, 0))
}

// extremeText is a heart rate and when it began.
func extremeText(x *stat.Extreme, clock string) string {
	if x == nil {
		return absent
	}
	return rateText(x.HeartRate) + " " + x.From.Local().Format(clock)
}

// patientTable has a line for each patient of a course, those of whom nothing is known at the end;
// nil for other answers.
func patientTable(o Output) [][]string {
	all, window := coursesOf(o.Result), o.Window.length()
	if all == nil {
		return nil
	}
	clock := "15:04"
	if window > 24*time.Hour { // a line has 80 columns
		clock = "Mon"
	}
	out := [][]string{{"patient", "finding", "/min", "slowest", "fastest", "episodes", "pauses", "recorded"}}
	var missing [][]string
	for _, c := range all {
		if absentee(c) {
			missing = append(missing, []string{c.Patient, "nothing known, " + whyMissing(c)})
			continue
		}
		f := FindingOf(c, window)
		out = append(out, []string{c.Patient, f.verdict(), rateText(c.HeartRate), extremeText(c.Slowest, clock), extremeText(c.Fastest, clock),
			strconv.Itoa(len(c.Episodes)), strconv.FormatUint(f.Pauses, 10), recordedText(c)})
	}
	return append(out, missing...)
}

// whyMissing says why nothing is known of a patient.
func whyMissing(c stat.PatientCourse) string {
	return c.Gateway + ": " + strings.ReplaceAll(c.Missing, "_", " ")
}

// courseLines is a course for a spreadsheet: a line for each five minutes, and one for each patient
// of whom nothing is known.
func courseLines(all []stat.PatientCourse) cli.Rows {
	r := cli.Rows{Head: []string{"patient", "gateway", "from", "heart_rate", "beats", "observed_seconds", "analysable", "irregular", "pauses", "missing", "handling"}}
	for _, c := range all {
		if absentee(c) {
			r.Add(c.Patient, c.Gateway, "", "", "", "", "", "", "", c.Missing, cli.IndividualLevel)
		}
		for _, f := range c.FiveMinutes {
			r.Add(c.Patient, c.Gateway, f.From.Format(time.RFC3339), f.HeartRate, f.Beats, f.ObservedSeconds, f.Analysable, f.Irregular, f.Pauses, "", cli.IndividualLevel)
		}
	}
	return r
}

// describeCourse adds to a page what it says of patients: a line of each, or figures of one.
func describeCourse(r *page.Report, o Output) {
	all, window := coursesOf(o.Result), o.Window.length()
	if len(all) == 1 {
		r.Figures, r.Table = courseFigures(all[0], window, share(o.Coverage)), page.Table{}
	}
	if len(all) < 2 {
		return
	}
	r.Figures, r.Table = nil, page.Table{Head: []string{"Patient", "Mean, /min", "Recorded"}}
	for _, c := range all {
		f := FindingOf(c, window)
		said, cells := strings.Join(f.seen(), ", "), []string{rateText(c.HeartRate), recordedText(c)}
		switch {
		case absentee(c):
			said, cells = "nothing known, "+whyMissing(c), []string{absent, absent}
		case f.Unjudged:
			said = "cannot be judged"
		case !f.Look:
			said = "nothing found"
		}
		r.Table.Rows = append(r.Table.Rows, page.Row{Name: c.Patient + ": " + said, Cells: cells}) // names wrap, cells do not
	}
}

func courseFigures(c stat.PatientCourse, window time.Duration, recorded string) []page.Figure {
	f, clock := FindingOf(c, window), "15:04"
	if window > 24*time.Hour {
		clock = "Mon 15:04"
	}
	out := []page.Figure{{Name: names["heart_rate"], Value: rateText(c.HeartRate), Unit: "/min"}}
	for _, x := range []struct {
		name string
		*stat.Extreme
	}{{"Slowest", c.Slowest}, {"Fastest", c.Fastest}} {
		if x.Extreme != nil {
			out = append(out, page.Figure{Name: x.name + " 5 min, " + x.From.Local().Format(clock), Value: rateText(x.HeartRate), Unit: "/min"})
		}
	}
	return append(out, page.Figure{Name: "Irregular episodes", Value: strconv.Itoa(len(c.Episodes)), Look: f.Irregular},
		page.Figure{Name: names["pauses_over_3s"], Value: strconv.FormatUint(f.Pauses, 10), Look: f.Pauses > 0},
		page.Figure{Name: "Recorded", Value: recorded, Unit: "% of time"})
}

// hoursOfCourse are the five minutes of a patient by the hour.
func hoursOfCourse(c stat.PatientCourse, from, to time.Time) (out []hour) {
	windows, err := stat.Hours(from.Unix(), to.Unix())
	if err != nil {
		return nil // it was asked about
	}
	five := c.FiveMinutes
	for _, w := range windows {
		h := hour{Hour: chart.Hour{From: local(w.From), Epochs: int(w.To-w.From) / stat.EpochSeconds}, to: local(w.To), silent: true}
		beats, minutes := 0.0, 0.0
		for ; len(five) > 0 && five[0].From.Unix() < w.To; five = five[1:] {
			if rate, ok := five[0].HeartRate.Float(); ok && rate > 0 {
				beats, minutes = beats+float64(five[0].Beats), minutes+float64(five[0].Beats)/rate
			}
			h.Analysable += count(five[0].Analysable)
			h.Irregular += count(five[0].Irregular)
		}
		if minutes > 0 {
			h.Known, h.silent, h.Mean = true, false, beats/minutes
			h.Low, h.High = h.Mean, h.Mean
		}
		out = append(out, h)
	}
	return out
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}
