package report

import (
	"encoding/csv"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

// unanalysableDay was searched for AF, but its first epochs are not analysable, as in bigeminy.
func unanalysableDay(epochs int) *days.Day {
	d := searchedDay(midnight)
	for _, e := range d.Epoch[:epochs] {
		e.Analysable = 0
	}
	return d
}

func TestAFIsRuledOutOnlyInAnalysableTime(t *testing.T) {
	withAF := unanalysableDay(days.Epochs)
	withAF.AddEvent(event.AtrialFibrillation, 0, 6*time.Hour, 100)
	const unjudged = "cannot be judged: 24 h not analysable"
	for name, tt := range map[string]struct {
		trend                stat.PatientTrend
		text, burden, figure string
		hours                int // that have a burden
	}{
		"all is analysable":  {unanalysableDay(0).Trend("p-1"), "none found in 24 h", "0", "0 of 24 h", 24},
		"half is analysable": {unanalysableDay(144).Trend("p-1"), "none found in 12 h; 12 h not analysable", "0", "0 of 12 h; 12 h not analysable", 12},
		"one epoch is analysable": {unanalysableDay(days.Epochs - 1).Trend("p-1"), "none found in 5 min; 23 h 55 min not analysable", "0",
			"0 of 5 min; 23 h 55 min not analysable", 1},
		"nothing is analysable": {unanalysableDay(days.Epochs).Trend("p-1"), unjudged, "", absent + " not analysable", 0},
		"AF was found in it":    {withAF.Trend("p-1"), "burden 25.0 % of 24 h: 1 episode, at least 6 h, mean 100/min", "0.25", "25.0 of 24 h", 6},
	} {
		t.Run(name, func(t *testing.T) {
			in := dayResult(t, tt.trend)
			must.Contains(t, printedAs(t, cli.Table, in.Output), " "+tt.text+"\n")
			must.Contains(t, bundleOf(t, in, ""), Capitalise(tt.text)+".")

			lines, err := csv.NewReader(strings.NewReader(document(t, in.WriteCSV))).ReadAll()
			must.OK(t, err)
			const afBurden = 18
			must.Equal(t, lines[1][afBurden], tt.burden)

			figure := HolterOf(tt.trend, midnight, midnight.Add(wholeDay)).burdenFigure()
			must.Equal(t, figure.Value+" "+figure.Note, tt.figure)

			hours := 0
			for _, h := range hoursOfTrend(tt.trend, midnight, midnight.Add(wholeDay)) {
				hours += boolToInt(h.readable > 0)
			}
			must.Equal(t, hours, tt.hours)
		})
	}
}

func TestTimelinesOfAFHaveNoValueForUnanalysableTime(t *testing.T) {
	d := unanalysableDay(2)
	d.AddEvent(event.AtrialFibrillation, 0, 5*time.Minute, 100)
	c := d.Trend("p-1")
	must.Contains(t, bundleOf(t, dayResult(t, c), ""), `"100 E 0 0 `)
	h := HolterOf(c, midnight, midnight.Add(wholeDay))
	must.Equal(t, h.afBetween(midnight.Add(5*time.Minute), midnight.Add(10*time.Minute)).Burden, absent)
}

// An audit compares this member of a result with the one that an earlier release has signed.
func TestTheSignedBurdenOfUnanalysableTimeStays(t *testing.T) {
	must.Equal(t, unanalysableDay(days.Epochs).Trend("p-1").AF, &stat.AFSummary{Burden: "0", ReadableSeconds: 86400})
}
