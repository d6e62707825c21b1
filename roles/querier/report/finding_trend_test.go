package report

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zones

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

var midnight = time.Date(2026, 11, 18, 0, 0, 0, 0, time.UTC)

// localised replaces each time of day in braces, UTC, by the local one.
func localised(text string) string {
	for {
		i := strings.IndexByte(text, '{')
		if i < 0 {
			return text
		}
		at, _ := time.Parse("2006-01-02 15:04", "2026-11-18 "+text[i+1:i+6])
		text = text[:i] + at.Local().Format("15:04") + text[i+7:]
	}
}

func TestFindingOfATrend(t *testing.T) {
	const h, m, s = time.Hour, time.Minute, time.Second
	const bySums, byECG = false, true
	const quiet, look, unjudged = "none", "look", "unclear"
	for _, tt := range []struct {
		name        string
		analysed    bool
		change      func(d *days.Day)
		verdict     string
		title, text string
	}{
		{"healthy", byECG, func(*days.Day) {}, quiet, "Nothing found in 24 h.", "All of the time was read. From an older analysis. Not looked for: short AF episodes"},
		{"healthy, old data", bySums, func(*days.Day) {}, quiet, "Nothing found in 24 h.", "From five-minute means. Not looked for: ventricular rhythms and beats, pauses over 30 s"},
		{"healthy, analysed from noon", byECG, func(d *days.Day) {
			for _, e := range d.Epoch[:144] {
				e.ECG = nil
			}
		}, quiet, "Nothing found in 24 h.", "in 12 h known from five-minute means only, ventricular rhythms"},
		{"artefact and radio gaps, also at the end", byECG, func(d *days.Day) {
			d.AddEvent(event.Artefact, 3*h, 8*s, 0)
			d.AddEvent(event.SignalLost, 9*h, 40*s, 0)
			d.AddEvent(event.SignalLost, 24*h-20*s, 20*s, 0)
		}, quiet, "Nothing found in 23 h 59 min.", "Not read: 60 s without signal, 8 s of artefact."},
		{"the newest epoch is not committed yet", byECG, func(d *days.Day) { d.Epoch[287] = nil }, quiet, "Nothing found in 23 h 55 min.", "Not read: 5 min without signal."},
		{"a night at 48", bySums, func(d *days.Day) { d.SetRate(0, 96, 48) }, quiet, "Nothing found in 24 h.", ""},
		{"a day at 50", bySums, func(d *days.Day) { d.SetRate(0, 288, 50) }, quiet, "Nothing found in 24 h.", ""},
		{"a day at 100", bySums, func(d *days.Day) { d.SetRate(0, 288, 100) }, quiet, "Nothing found in 24 h.", ""},
		{"a day at 48", bySums, func(d *days.Day) { d.SetRate(0, 288, 48) }, look, "Mean rate in the bradycardic range, 48/min in 24 h. Look at the ECG.", ""},
		{"a day at 115 with a pause", byECG, func(d *days.Day) {
			d.SetRate(0, 288, 115)
			d.AddEvent(event.Pause, h, 4*s, 0)
		}, look, "Pause, 4 s at {01:00}. Look at the ECG.", "Mean rate in the tachycardic range, 115/min."},
		{"block", bySums, func(d *days.Day) { d.SetRate(72, 96, 36) }, look, "Bradycardia, 36/min for 2 h from {06:00}. Look at the ECG.", ""},
		{"flutter", bySums, func(d *days.Day) { d.SetRate(72, 96, 132) }, look, "Tachycardia, 132/min for 2 h from {06:00}. Look at the ECG.", ""},
		{"ten irregular minutes", bySums, func(d *days.Day) { d.Epoch[72].Irregular, d.Epoch[73].Irregular = 1, 1 }, look,
			"Irregular rhythm, possible AF or many ectopic beats, 70/min for 10 min from {06:00}. Look at the ECG.", ""},
		{"ten minutes of AF may flag one epoch only", bySums, func(d *days.Day) { d.Epoch[72].Irregular, d.Epoch[200].Irregular = 1, 1 }, look,
			"Irregular rhythm, possible AF or many ectopic beats, 70/min for 5 min from {06:00} (and 1 more). Look at the ECG.", ""},
		{"pauses without a time", bySums, func(d *days.Day) { d.Epoch[72].Pauses, d.Epoch[80].Pauses = 4, 2 }, look, "4 pauses over 3 s between {06:00} and {06:05} (and 2 more). Look at the ECG.", ""},
		{"VT among lesser events", byECG, func(d *days.Day) {
			d.AddEvent(event.Pause, h, 4200*time.Millisecond, 0)
			d.AddEvent(event.VentricularTachycardia, 2*h, 3*s, 170)
			d.AddEvent(event.VentricularTachycardia, 6*h+m, 15*m, 150)
		}, look, "Sustained wide-complex tachycardia, suspected VT, 150/min for 15 min from {06:01}. Look at the ECG.",
			"Pause, 4.2 s at {01:00}. Non-sustained VT, 170/min for 3 s from {02:00}."},
		{"arrest", byECG, func(d *days.Day) {
			clear(d.Epoch[230:])
			d.AddEvent(event.VentricularFibrillation, 18*h, 8*m, 0)
			d.AddEvent(event.Asystole, 18*h+8*m, h, 0)
			d.AddEvent(event.SignalLost, 19*h+8*m, h, 0)
		}, look, "Suspected ventricular fibrillation or flutter for 8 min from {18:00}. No heartbeat since {18:08}, asystole or electrode off. Check the patient first, then the patch.",
			"Not read: 4 h 52 min without signal."},
		{"asystole that beats follow", byECG, func(d *days.Day) { d.AddEvent(event.Asystole, 6*h-10*s, 25*s, 0) }, look, "Asystole, 25 s at {05:59}. Look at the ECG.", ""},
		{"the signal ends", bySums, func(d *days.Day) { clear(d.Epoch[216:]) }, look, "No signal since {18:00}. Check the patient first, then the patch.", "Not read: 6 h without signal."},
		{"the signal ends in artefact", byECG, func(d *days.Day) { d.AddEvent(event.Artefact, 22*h, 2*h, 0) }, look,
			"No readable signal since {22:00}. Check the patient first, then the patch.", ""},
		{"a gap a minute after VT", byECG, func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, 6*h, 5*s, 180)
			d.AddEvent(event.SignalLost, 6*h+65*s, 3*m, 0)
		}, look, "Non-sustained VT, 180/min for 5 s from {06:00}, then no signal for 3 min. Look at the ECG.", ""},
		{"a gap within VT", byECG, func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, 6*h, 25*s, 180)
			d.AddEvent(event.SignalLost, 6*h+5*s, 12*s, 0)
		}, look, "Non-sustained VT, 180/min for 25 s from {06:00}, including 12 s without signal. Look at the ECG.", ""},
		{"a gap a minute before an asystole", byECG, func(d *days.Day) {
			d.AddEvent(event.SignalLost, 6*h-100*s, 40*s, 0)
			d.AddEvent(event.Asystole, 6*h, 12*s, 0)
		}, look, "Asystole, 12 s at {06:00}, after 40 s without signal. Look at the ECG.", ""},
		{"a gap more than a minute after VT", byECG, func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, 6*h, 5*s, 180)
			d.AddEvent(event.SignalLost, 6*h+66*s, 3*m, 0)
		}, look, "Non-sustained VT, 180/min for 5 s from {06:00}. Look at the ECG.", ""},
		{"the signal ends in VT, shortly before the window does", byECG, func(d *days.Day) {
			d.AddEvent(event.VentricularTachycardia, 24*h-2*m, 20*s, 200)
			d.AddEvent(event.SignalLost, 24*h-100*s, 100*s, 0)
		}, look, "Wide-complex tachycardia, suspected VT, 200/min for at least 20 s from {23:58}. No signal since {23:58}. Check the patient first, then the patch.", ""},
		{"more events than slots", byECG, func(d *days.Day) {
			d.AddEvent(event.Pause, h, 4*s, 0)
			d.Epoch[12].ECG.Totals[event.Pause] = event.Total{Count: 20, Seconds: 70}
		}, look, "Pause, 4 s at {01:00} (and 19 more). Look at the ECG.", "All of the time was read."},
		{"the recording begins at 02:00", byECG, func(d *days.Day) { clear(d.Epoch[:24]) }, quiet, "Nothing found in 22 h.", "Not read: 2 h without signal (the recording begins at {02:00})."},
		{"the recording begins at 14:00", byECG, func(d *days.Day) { clear(d.Epoch[:168]) }, unjudged, "The rhythm cannot be judged: recorded 10 h of 24 h.", "(the recording begins at {14:00})"},
		{"many beats rejected", bySums, func(d *days.Day) {
			for _, e := range d.Epoch {
				e.N, e.REJ = 280, 70
			}
		}, look, "The rhythm cannot be judged: 20 % of the beats do not fit a regular rhythm. Look at the ECG.", ""},
	} {
		d := days.New(midnight, tt.analysed)
		tt.change(d)
		got := FindingOf(d.Trend("p-1"), 24*h)
		if got.Title != localised(tt.title) || !strings.Contains(got.Text, localised(tt.text)) || got.verdict() != tt.verdict {
			t.Errorf("%s:\n got %s: %s | %s\nwant %s: %s | %s", tt.name, got.verdict(), got.Title, got.Text, tt.verdict, localised(tt.title), localised(tt.text))
		}
		if !strings.Contains(got.Text, "Not looked for: ") || !strings.Contains(got.Text, got.NotRead) || got.NotRead == "" {
			t.Errorf("%s: %q does not say what was not read and not looked for", tt.name, got.Text)
		}
	}
}

func TestAnArrestComesBeforeALongerFibrillationThatEnded(t *testing.T) {
	survived, arrest := days.New(midnight, true), days.New(midnight, true)
	survived.AddEvent(event.VentricularFibrillation, 6*time.Hour, 9*time.Minute, 0)
	arrest.AddEvent(event.VentricularFibrillation, 18*time.Hour-8*time.Minute, 8*time.Minute, 0)
	clear(arrest.Epoch[216:])
	for _, all := range [][]stat.PatientTrend{{survived.Trend("p-1"), arrest.Trend("p-2")}, {arrest.Trend("p-2"), survived.Trend("p-1")}} {
		if first := pack(t, all, 24*time.Hour).byUrgency()[0].Summary.Patient; first != "p-2" {
			t.Errorf("%s comes first, want p-2", first)
		}
	}
}

func TestTheMostUrgentPatientComesFirst(t *testing.T) {
	healthy, ended, block, vf := days.New(midnight, true), days.New(midnight, true), days.New(midnight, false), days.New(midnight, true)
	healthy.AddEvent(event.Artefact, time.Hour, 9*time.Second, 0)
	clear(ended.Epoch[216:])
	block.SetRate(72, 96, 36)
	vf.AddEvent(event.VentricularFibrillation, 6*time.Hour, time.Minute, 0)
	all := []stat.PatientTrend{{Patient: "p-0", Gateway: "gw-2", Missing: "no_data"}, healthy.Trend("p-1"), ended.Trend("p-2"), block.Trend("p-3"), vf.Trend("p-4")}
	got := FindingOfAll(pack(t, all, 24*time.Hour), 24*time.Hour)
	title := localised("Suspected ventricular fibrillation or flutter for 60 s from {06:00} (p-4). Check p-2, p-0 first, then the patch. Look at the ECG of p-4, p-3.")
	text := localised("Bradycardia, 36/min for 2 h from {06:00} (p-3). No signal since {18:00} (p-2). Nothing can be said of p-0 (gw-2: no data). " +
		"Nothing found in 1 patient in 24 h. Not read of that time: at most 9 s (p-1). Not looked for: ")
	if got.Title != title || !strings.HasPrefix(got.Text, text) || !strings.Contains(got.Text, "five-minute means only (p-3)") || !got.Look {
		t.Errorf("got %+v\nwant %s | %s", got, title, text)
	}
	got = FindingOfAll(pack(t, []stat.PatientTrend{all[1], days.New(midnight, true).Trend("p-5")}, 24*time.Hour), 24*time.Hour)
	if got.Title != "Nothing found in 2 patients in 24 h." || got.Look || got.Unjudged || !strings.HasPrefix(got.Text, "Not read of that time: at most 9 s") {
		t.Errorf("two healthy patients: %+v", got)
	}
}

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
