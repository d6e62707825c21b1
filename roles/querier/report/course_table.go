package report

import (
	"strconv"
	"strings"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report/chart"
	"statnet/stat"
)

// verdict returns the finding in one word.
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
	return orAbsent(ok, chart.Grouped(rate, 0))
}

// extremeText returns an extreme heart rate and the time at which it began. A time that needs its weekday
// is reduced to that, because a line has 80 columns.
func extremeText(x *stat.Extreme, clock func(time.Time) string) string {
	if x == nil {
		return absent
	}
	when, _, _ := strings.Cut(clock(x.From), " ")
	return rateText(x.HeartRate) + " " + when
}

// wardRows returns a row for each patient who needs a look or cannot be judged, the most urgent first, and
// one for all others.
func wardRows(all Courses, window time.Duration) (rows [][]string) {
	var quiet Courses
	for _, c := range all.byUrgency() {
		if c.Finding.Look || c.Finding.Unjudged {
			rows = append(rows, []string{c.Summary.Patient, c.Finding.Title})
		} else {
			quiet = append(quiet, c)
		}
	}
	if quiet == nil {
		return rows
	}
	name := "others"
	if rows == nil {
		name = "finding"
	}
	return append(rows, []string{name, joinSentences(append(nothingFoundIn(quiet, window), missingInAll(quiet.Summaries()))...)})
}

// courseRows returns a table with a row for each patient of a course, the most urgent first, and then
// each patient's events. It returns nil for other results.
func courseRows(o Output) [][]string {
	all, window := CoursesOf(o.Result), o.Window.Length()
	if all == nil {
		return nil
	}
	clock := ClockUntil(o.Window.To, window)
	out := [][]string{{"patient", "finding", "/min", "slowest", "fastest", "episodes", "pauses", "recorded"}}
	var events [][]string
	for whole := range all.byUrgency().Unpacked() {
		c, f := whole.ForDisplay(), FindingOf(whole, window)
		if IsMissing(c) {
			out = append(out, []string{c.Patient, "nothing known, " + whyMissing(c)})
			continue
		}
		out = append(out, []string{c.Patient, f.verdict(), rateText(c.MeanRate()), extremeText(c.Slowest, clock), extremeText(c.Fastest, clock),
			strconv.Itoa(countEpisodes(c)), strconv.FormatUint(f.Pauses, 10), recordedText(c)})
		events = append(events, eventRows(patientFinding{c, f}, window)...)
	}
	return append(out, events...)
}

// countEpisodes counts a displayed course's episodes of AF and, where AF was not searched for, of irregular rhythm.
func countEpisodes(c stat.PatientCourse) int {
	if c.AF == nil {
		return len(c.Episodes)
	}
	return int(c.AF.Episodes + c.Total(event.Irregular).Count)
}

// whyMissing says why a patient has no data.
func whyMissing(c stat.PatientCourse) string {
	if c.Admitted != nil {
		return "admitted at " + FormatTimeOfDay(*c.Admitted) + "; no data yet"
	}
	why := strings.ReplaceAll(c.Missing, "_", " ")
	if c.Gateway != "" {
		why = c.Gateway + ": " + why
	}
	if n := len(c.Elsewhere); n > 0 {
		why += "; earlier data on " + c.Elsewhere[n-1].Gateway
	}
	return why
}

// hoursOfCourse aggregates a patient's five-minute values by the hour.
func hoursOfCourse(c stat.PatientCourse, from, to time.Time) (out []hour) {
	windows, err := stat.Hours(from.Unix(), to.Unix())
	if err != nil {
		return nil // the querier has validated the window
	}
	five := c.FiveMinutes
	for _, w := range windows {
		h := hour{Hour: chart.Hour{From: localTime(w.From), Epochs: int(w.To-w.From) / stat.EpochSeconds}, to: localTime(w.To), noBeats: true}
		beats, minutes := 0.0, 0.0
		for ; len(five) > 0 && five[0].From.Unix() < w.To; five = five[1:] {
			if rate, ok := five[0].HeartRate.Float(); ok && rate > 0 && !five[0].RateUnreliable {
				beats, minutes = beats+float64(five[0].Beats), minutes+float64(five[0].Beats)/rate
			}
			if five[0].AFAnalysed {
				h.inAF, h.readable = h.inAF+five[0].AFSeconds, h.readable+five[0].AFReadableSeconds
				continue
			}
			h.Analysable += boolToInt(five[0].Analysable)
			h.Irregular += boolToInt(five[0].Irregular)
		}
		if c.AF != nil && h.Analysable == 0 {
			h.Epochs = 0 // there is no irregular rhythm to show
		}
		if minutes > 0 {
			h.Known, h.noBeats, h.Mean = true, false, beats/minutes
			h.Low, h.High = h.Mean, h.Mean
		}
		out = append(out, h)
	}
	return out
}

func boolToInt(is bool) int {
	if is {
		return 1
	}
	return 0
}
