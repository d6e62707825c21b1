package report

import (
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

var patternDay = time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)

func findingOfDay(change func(*days.Day)) TrendFinding {
	d := days.New(patternDay, true)
	change(d)
	return FindingOf(d.Trend("p-0001"), 24*time.Hour)
}

// An epoch at 70/min has 350 beats.
func TestPatternsOnBothSidesOfTheirThresholds(t *testing.T) {
	const h, nothing = time.Hour, "Nothing found in 24 h"
	for name, tt := range map[string]struct {
		change func(*days.Day)
		want   string
	}{
		"complete heart block":  {func(d *days.Day) { d.SetRate(72, 74, 43) }, "Slow rate, 43/min for 10 min from 06:00"},
		"five minutes at 44":    {func(d *days.Day) { d.SetRate(72, 73, 44) }, "Slow rate, 44/min for 5 min from 06:00"},
		"a night at 45":         {func(d *days.Day) { d.SetRate(0, 72, 45) }, nothing},
		"two slow times":        {func(d *days.Day) { d.SetRate(12, 13, 44); d.SetRate(72, 75, 42) }, "Slow rate, 42/min for 15 min from 06:00 (and 1 more)"},
		"slow until the end":    {func(d *days.Day) { d.SetRate(276, 288, 43) }, "Slow rate, 43/min for at least 1 h from 23:00"},
		"a minute of recording": {func(d *days.Day) { d.Epoch[72].Totals = stat.Totals{OBS: 60, N: 43, S1: 60_000} }, nothing},
		"beats lost in artefact": {func(d *days.Day) { d.SetRate(72, 73, 43); d.AddEvent(event.Artefact, 6*h, 200*time.Second, 0) },
			"Nothing found in 23 h 57 min"},
		"a bradycardia says it": {func(d *days.Day) { d.SetRate(72, 96, 31); d.AddEvent(event.Bradycardia, 6*h, 2*h, 31) },
			"Bradycardia, 31/min for 2 h from 06:00"},
		"a brief bradycardia in a block": {func(d *days.Day) { d.SetRate(72, 96, 42); d.AddEvent(event.Bradycardia, 7*h, 40*time.Second, 38) },
			"Bradycardia, 38/min for 40 s from 07:00; Slow rate, 42/min for 2 h from 06:00"},
		"half ventricular": {func(d *days.Day) { d.SetVentricular(72, 73, 175) }, "Mostly ventricular beats (may be paced), 50 % for 5 min from 06:00"},
		"one beat less":    {func(d *days.Day) { d.SetVentricular(72, 73, 174) }, nothing},
		"a sustained VT says it": {func(d *days.Day) {
			d.SetVentricular(72, 73, 350)
			d.AddEvent(event.VentricularTachycardia, 6*h, 4*time.Minute, 150)
		},
			"Sustained wide-complex tachycardia, suspected VT, 150/min for 4 min from 06:00"},
		"a tenth of all beats": {func(d *days.Day) { d.SetVentricular(0, 288, 35) }, "Frequent ventricular beats (may be paced), 10 % of all beats"},
		"just under a tenth":   {func(d *days.Day) { d.SetVentricular(1, 288, 35) }, nothing},
	} {
		t.Run(name, func(t *testing.T) {
			f := findingOfDay(tt.change)
			must.Equal(t, strings.Join(append([]string{f.Headline}, f.Also...), "; "), tt.want)
			must.Equal(t, f.Look, !strings.HasPrefix(tt.want, "Nothing"))
			must.Equal(t, f.Irregular, false)
		})
	}
}

func TestAPatternShowsItsOwnStripAndIsNoStoredEvent(t *testing.T) {
	d := days.New(patternDay, true)
	d.SetRate(72, 76, 44)
	d.SetRate(74, 75, 41)
	d.SetVentricular(0, 288, 40)
	d.SetVentricular(200, 201, 90)
	c := d.Trend("p-0001")
	for _, epoch := range []time.Duration{10, 72, 74, 200} {
		c.ECG = append(c.ECG, stat.ECG{From: patternDay.Add(epoch*5*time.Minute - 5*time.Second), RateHz: 100, Microvolts: make([]int32, 3000)})
	}
	var names []string
	for _, p := range HolterOf(c, patternDay, patternDay.Add(24*time.Hour)).Page("x").Panes[:2] {
		names = append(names, p.Name)
	}
	must.Equal(t, names, []string{"Slow rate 06:09", "Frequent ventricular beats (may be paced) 16:39"})
	must.Equal(t, c.Events, []stat.Event{})
}

func TestAnEndedSignalStandsAboveEpisodesThatAreOver(t *testing.T) {
	const h = time.Hour
	withAF := func(from, length time.Duration) func(*days.Day) {
		return func(d *days.Day) {
			for _, e := range d.Epoch {
				e.ECG.Scope = event.WholeECG
			}
			d.AddEvent(event.AtrialFibrillation, from, length, 110)
		}
	}
	ordered := []TrendFinding{
		findingOfDay(func(d *days.Day) { d.AddEvent(event.Pause, h, 4*time.Second, 0) }),
		findingOfDay(func(d *days.Day) { d.SetRate(72, 74, 43) }),
		findingOfDay(func(d *days.Day) { d.AddEvent(event.Tachycardia, 23*h, 2*h, 130) }),
		findingOfDay(func(d *days.Day) { withAF(h, h)(d); clear(d.Epoch[200:]) }),
		findingOfDay(func(d *days.Day) { clear(d.Epoch[200:]) }),
		findingOfDay(withAF(20*h, 5*h)),
		findingOfDay(withAF(h, 3*h)),
		findingOfDay(func(d *days.Day) { d.AddEvent(event.Tachycardia, h, h, 130) }),
		findingOfDay(func(d *days.Day) { d.SetVentricular(0, 288, 70) }),
		findingOfDay(func(*days.Day) {}),
	}
	for i, a := range ordered {
		for _, b := range ordered[i+1:] {
			if a.Brief().Compare(b.Brief()) >= 0 || b.Compare(a) <= 0 {
				t.Errorf("%q does not stand above %q", a.Title, b.Title)
			}
		}
	}
}

func TestOneTimeWithoutSignalHasOneStrip(t *testing.T) {
	d := days.New(patternDay, true)
	d.AddEvent(event.SignalLost, 6*time.Hour+time.Minute, 19*time.Hour, 0)
	c := d.Trend("p-0001")
	for _, at := range []time.Duration{time.Hour, 6*time.Hour + 40*time.Second, 8 * time.Hour, 10 * time.Hour, 12 * time.Hour} {
		c.ECG = append(c.ECG, stat.ECG{From: patternDay.Add(at), RateHz: 100, Microvolts: make([]int32, 3000)})
	}
	panes := HolterOf(c, patternDay, patternDay.Add(24*time.Hour)).Page("x").Panes
	must.Equal(t, len(panes), 2)
	must.Equal(t, panes[0].Name, "No signal 06:01")
}

func TestAllPausesHaveOneCount(t *testing.T) {
	d := days.New(patternDay, false)
	d.Epoch[10].Pauses, d.Epoch[20].Pauses = 2, 5
	at := patternDay.Add(51 * time.Minute)
	page := HolterOf(d.Trend("p-0001", stat.Pause{From: at, Ms: 4000}, stat.Pause{From: at.Add(time.Minute), Ms: 6000, Disturbed: true}), patternDay, patternDay.Add(24*time.Hour)).Page("x")
	figure := page.Figures[slices.IndexFunc(page.Figures, func(f Figure) bool { return f.Name == "Pauses over 3 s" })]
	must.Equal(t, len(page.Groups), 1)
	must.Equal(t, []string{figure.Value, page.Groups[0].Summary}, []string{"7", "7 pauses"})
	must.Equal(t, page.Finding.Title, "Pause, 4 s at 00:51 (and 6 more). Look at the ECG.")
}

func TestPausesWithoutASlotAreInThatCount(t *testing.T) {
	d := days.New(patternDay, true)
	d.AddEvent(event.Pause, time.Hour, 4*time.Second, 0)
	d.Epoch[12].ECG.Totals[event.Pause] = event.Total{Count: 7, Seconds: 25}
	page := HolterOf(d.Trend("p-0001"), patternDay, patternDay.Add(24*time.Hour)).Page("x")
	must.Equal(t, page.Groups[0].Summary, "7 pauses, 6 of them counted but not listed")
	must.Equal(t, page.Finding.Title, "Pause, 4 s at 01:00 (and 6 more). Look at the ECG.")
	must.Lacks(t, page.Finding.Text, "Pause")
}

func TestABurdenEndsWithTheRecordingAndAvoidsAStripOfVT(t *testing.T) {
	at := func(minute time.Duration) time.Time { return patternDay.Add(minute * time.Minute) }
	c := stat.PatientTrend{RecordedSeconds: 540,
		FiveMinutes: []stat.FiveMinutes{{From: at(0), ECGAnalysed: true, Beats: 800, VentricularBeats: 700},
			{From: at(5), ECGAnalysed: true, Beats: 300, VentricularBeats: 30}, {From: at(10)}},
		Events: []stat.Event{{Kind: event.VentricularTachycardia, From: at(0), To: at(4)}, {Kind: event.SignalLost, From: at(9), To: at(15)}},
		ECG:    []stat.ECG{{From: at(1), RateHz: 1, Microvolts: make([]int32, 30)}, {From: at(6), RateHz: 1, Microvolts: make([]int32, 30)}},
	}.ForDisplay()
	burden := c.Events[slices.IndexFunc(c.Events, func(e stat.Event) bool { return e.Pattern == stat.VentricularBurden })]
	must.Equal(t, burden.To, at(9))
	must.Equal(t, c.StripOf(burden).From, at(6))
	c.ECG = c.ECG[:1]
	must.Equal(t, c.StripOf(burden).From, at(1))
}
