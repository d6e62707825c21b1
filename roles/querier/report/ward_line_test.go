package report

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/test/days"
	"statnet/test/must"
)

// An event that sends a notice keeps its figure in a trend of several patients.
func TestAWardLineKeepsTheFigureOfEachDangerousEvent(t *testing.T) {
	const h, m, s = time.Hour, time.Minute, time.Second
	for name, tt := range map[string]struct {
		add  func(*days.Day)
		want string
	}{
		"a pause beside VT": {func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, h, 31*s, 125)
			d.AddEvent(event.Pause, 5*h, 9*s, 0)
		}, "Pause, 9 s at 05:00"},
		"a very slow rate beside a pause": {func(d *days.Day) {
			d.AddEvent(event.Pause, h, 5200*time.Millisecond, 0)
			d.AddEvent(event.Bradycardia, 5*h, 2*h, 22)
			d.SetRate(60, 84, 22)
		}, "22/min for 2 h"},
		"fast VT beside a short pause": {func(d *days.Day) {
			d.AddEvent(event.Pause, h, 3100*time.Millisecond, 0)
			d.AddEvent(event.VentricularTachycardia, 5*h, 28*s, 230)
		}, "230/min for 28 s"},
		"a tachycardia that reaches 200/min": {func(d *days.Day) {
			d.AddEvent(event.Pause, h, 3100*time.Millisecond, 0)
			d.AddEvent(event.VentricularTachycardia, 2*h, 2*s, 130)
			d.AddEvent(event.Tachycardia, 5*h, 2*h, 140)
			d.SetRate(60, 84, 135)
			d.SetRate(70, 72, 200)
			d.AddEvent(event.SignalLost, 10*h, h, 0)
			d.AddEvent(event.Artefact, 12*h, h, 0)
		}, "Tachycardia, 140/min for 2 h from 05:00, up to 200/min"},
		"fast VT beside sustained VT": {func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, h, 31*s, 125)
			d.AddEvent(event.VentricularTachycardia, 5*h, 28*s, 230)
		}, "230/min for 28 s"},
		"fast VT beside a longer run that is not dangerous": {func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, h, 29*s, 125)
			d.AddEvent(event.VentricularTachycardia, 5*h, 28*s, 230)
		}, "230/min for 28 s"},
		"the fastest of several sustained VTs": {func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, h, 4*m, 125)
			d.AddEvent(event.VentricularTachycardia, 2*h, 2*m, 130)
			d.AddEvent(event.VentricularTachycardia, 5*h, 40*s, 230)
		}, "230/min for 40 s"},
		"fast VT before the signal ends": {func(d *days.Day) {
			d.AddEvent(event.Asystole, h, 12*s, 0)
			d.AddEvent(event.VentricularTachycardia, 5*h, 28*s, 230)
			d.AddEvent(event.SignalLost, 23*h, h, 0)
		}, "230/min for 28 s"},
		"VT that a lasting loss of signal follows": {func(d *days.Day) {
			d.AddEvent(event.Pause, h, 4*s, 0)
			d.AddEvent(event.VentricularTachycardia, 5*h, 12*s, 150)
			d.AddEvent(event.SignalLost, 5*h+15*s, 10*m, 0)
		}, "150/min for 12 s from 05:00, then no signal for 10 min"},
		"the slowest of several bradycardias": {func(d *days.Day) {
			d.AddEvent(event.Pause, h, 6*s, 0)
			d.AddEvent(event.Bradycardia, 2*h, 3*h, 34)
			d.SetRate(24, 60, 34)
			d.AddEvent(event.Bradycardia, 6*h, h, 38)
			d.SetRate(72, 84, 38)
			d.SetRate(75, 76, 31)
		}, "38/min for 1 h from 06:00, down to 31/min"},
		"several long pauses beside VT": {func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, h, 31*s, 125)
			d.AddEvent(event.Pause, 4*h, 6*s, 0)
			d.AddEvent(event.Pause, 5*h, 9*s, 0)
			d.AddEvent(event.Pause, 6*h, 4*s, 0)
		}, "Pause, 9 s at 05:00; 1 more dangerous event."},
	} {
		d := days.New(midnight, true)
		tt.add(d)
		for _, columns := range []int{72, 40, 14} {
			if line := describeBriefly(d.Trend("p-0001"), 24*h, columns); strings.Count(line, tt.want) != 1 {
				t.Errorf("%s, in %d columns: got %q, want %q once", name, columns, line, tt.want)
			}
		}
	}
}

func TestAWardLineHasFiguresOnlyForTheHeadlineAndDangerousEvents(t *testing.T) {
	const headline = "Pause, 6 s at 01:00. Look at the ECG. Also: Non-sustained VT"
	for rate, want := range map[int]string{180: headline + ".", 181: headline + ", 181/min for 28 s from 05:00."} {
		d := days.New(midnight, true)
		d.AddEvent(event.Pause, time.Hour, 6*time.Second, 0)
		d.AddEvent(event.VentricularTachycardia, 5*time.Hour, 28*time.Second, rate)
		must.Equal(t, describeBriefly(d.Trend("p-0001"), 24*time.Hour, 72), want)
	}
}
