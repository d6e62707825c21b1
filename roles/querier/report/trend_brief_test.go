package report

import (
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

func TestAWardNamesEveryGraveFinding(t *testing.T) {
	d := paroxysmalDay()
	d.AddEvent(event.Asystole, time.Hour, 12*time.Second, 0)
	d.AddEvent(event.VentricularFibrillation, 5*time.Hour, 20*time.Second, 0)
	d.AddEvent(event.VentricularTachycardia, 6*time.Hour, 25*time.Second, 190)
	d.AddEvent(event.SignalLost, 23*time.Hour, time.Hour, 0)
	must.Contains(t, describeBriefly(d.Trend("p-0001"), 24*time.Hour, 72), "ventricular fibrillation", "Asystole", "VT", "AF", "No signal since")
}

func TestAWardKeepsAnUnusualMeanAndRejectedBeats(t *testing.T) {
	d := days.New(midnight, true)
	d.AddEvent(event.Pause, time.Hour, 4*time.Second, 0)
	c := d.Trend("p-0001")
	c.RejectedBeats, c.HeartRate = c.Beats*4/10, "118"
	must.Contains(t, describeBriefly(c, 24*time.Hour, 72), "Pause", "118/min", "40 % of the beats")
}

func TestAWardNamesAKindThatWasOnlyCounted(t *testing.T) {
	d := days.New(midnight, true)
	d.AddEvent(event.Pause, time.Hour, 4*time.Second, 0)
	c := d.Trend("p-0001")
	c.EventTotals = append(c.EventTotals, stat.EventTotal{Kind: event.VentricularTachycardia, Count: 2, Unlisted: 2})
	must.Contains(t, describeBriefly(c, 24*time.Hour, 72), "VT × 2")
}
