package report

import (
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

// TestTheSignalEndsWithThreeUnreadableEpochs changes the end of a day that lasts from midnight to midnight.
//
// The rule is known to misjudge four records of the PhysioNet/CinC Challenge 2015, if they are looped to
// 20 minutes: a670s and b708s, which are paced, t817l and v756s. As model-labelled from plots, each has a
// readable heartbeat throughout.
func TestTheSignalEndsWithThreeUnreadableEpochs(t *testing.T) {
	const minute, last = time.Minute, days.Epochs - 1
	from := time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)
	lastEpoch := from.Add(last * 5 * minute)
	// Noise is artefact with a few clean seconds at the end of each epoch, so that its events do not join.
	noise := func(d *days.Day, epochs ...int) {
		for _, k := range epochs {
			d.AddEvent(event.Artefact, time.Duration(k)*5*minute, 4*minute, 0)
		}
	}
	const unreadable = "No readable signal since 23:45. Check the patient first, then the patch."
	for name, tt := range map[string]struct {
		change  func(*days.Day)
		absence *stat.Absence
		want    string
	}{
		"three epochs of noise": {change: func(d *days.Day) { noise(d, last-2, last-1, last) }, want: unreadable},
		"two":                   {change: func(d *days.Day) { noise(d, last-1, last) }, want: "Nothing found"},
		"three that have ended": {change: func(d *days.Day) { noise(d, last-3, last-2, last-1) }, want: "Nothing found"},
		"three with a gap":      {change: func(d *days.Day) { noise(d, last-3, last-2, last); d.Epoch[last-1] = nil }, want: "Nothing found"},
		"without beats":         {change: func(d *days.Day) { d.SetRate(last-2, last+1, 0) }, want: "No signal since 23:45."},
		"noise, and then no link": {change: func(d *days.Day) {
			noise(d, last-5, last-4, last-3, last-2)
			d.Epoch[last-1], d.Epoch[last] = nil, nil
		}, want: "No readable signal since 23:30."},
		"15 minutes of VT": {change: func(d *days.Day) { d.AddEvent(event.VentricularTachycardia, 23*time.Hour+45*minute, 15*minute, 170) },
			want: "Sustained wide-complex tachycardia, suspected VT, 170/min for at least 15 min from 23:45. Look at the ECG."},
		"a move, whose patch is being put on": {change: func(d *days.Day) {
			d.Epoch[last-3].OBS, d.Epoch[last-2], d.Epoch[last-1].OBS, d.Epoch[last].OBS = 40, nil, 10, 100
		}, want: "Nothing found"},
		"noise, and a late epoch": {change: func(d *days.Day) { noise(d, last-3, last-2, last-1); d.Epoch[last] = nil },
			absence: &stat.Absence{Reason: "not_committed", From: lastEpoch, To: lastEpoch.Add(5 * minute), Ongoing: true}, want: "No readable signal since 23:40."},
		"noise, and a discharge": {change: func(d *days.Day) { noise(d, last-3, last-2, last-1); d.Epoch[last] = nil },
			absence: &stat.Absence{Reason: stat.NotAdmitted, From: lastEpoch, To: lastEpoch.Add(5 * minute), Ongoing: true}, want: "Nothing found"},
	} {
		t.Run(name, func(t *testing.T) {
			d := days.New(from, true)
			tt.change(d)
			c := d.Trend("p-0001")
			if tt.absence != nil {
				c.AddAbsence(*tt.absence)
			}
			must.HasPrefix(t, FindingOf(c, 24*time.Hour).Title, tt.want)
			must.Equal(t, HolterOf(c, from, from.Add(24*time.Hour)).Finding.Title, FindingOf(c, 24*time.Hour).Title)
			must.Lacks(t, FindingOfRecording(c, 24*time.Hour).Title, "No readable signal")
		})
	}
}

func TestATimeInTheRepeatedHourHasItsZone(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	must.OK(t, err)
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = berlin
	first := time.Date(2026, 10, 25, 0, 30, 0, 0, time.UTC)
	end := first.Add(6 * time.Hour)
	must.Equal(t, ClockUntil(end, 24*time.Hour)(first), "02:30 CEST")
	must.Equal(t, ExactClockUntil(end, 24*time.Hour)(first.Add(time.Hour)), "02:30:00 CET")
	must.Equal(t, FormatWindow(first, end), "Sun 25 Oct 2026, 02:30 CEST to 07:30 CET")
}
