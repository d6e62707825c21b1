package report

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

// TestTimeBeforeAMoveIsNoLostSignal moves a patient after 6 h, before the ledger kept stays. The new gateway
// begins to record 10 min later.
func TestTimeBeforeAMoveIsNoLostSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	d := days.New(from, true)
	clear(d.Epoch[:6*12+2])
	c := d.Trend("p-0001")
	c.AddElsewhere(stat.Elsewhere{Gateway: "gw-2", From: from, To: from.Add(6 * time.Hour), BeganEarlier: true})
	if lost := c.Total(event.SignalLost); len(c.Events) != 1 || c.Events[0].Duration() != 10*time.Minute || lost.Seconds != 600 || lost.Count != 1 {
		t.Errorf("events %+v with the total %+v, want 10 min without signal", c.Events, lost)
	}
	f := HolterOf(c, from, from.Add(24*time.Hour)).Page("p").Finding
	for _, want := range []string{"Earlier data is on gateway gw-2 (until " + ClockUntil(time.Time{}, time.Hour)(from.Add(6*time.Hour)), "Not read: 6 h on gateway gw-2, 10 min without signal."} {
		if !strings.Contains(f.Text, want) {
			t.Errorf("the finding %q lacks %q", f.Text, want)
		}
	}
}

func TestAnAbsenceIsNoLostSignalAndDoesNotReassure(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.Local)
	at := func(epoch int) time.Time { return from.Add(time.Duration(epoch) * 5 * time.Minute) }
	for _, tt := range []struct {
		name, reason    string
		absent, noBeats [2]int // epochs
		title, text     string
		lost            uint64 // seconds
	}{
		{"discharged at 6", stat.NotAdmitted, [2]int{72, 288}, [2]int{72, 288}, "Nothing found in 6 h.", "Not admitted from 06:00 to 00:00. Not read: 18 h not admitted.", 0},
		{"without a patch before the discharge", stat.NotAdmitted, [2]int{72, 288}, [2]int{60, 288}, "Nothing found in 5 h.", "18 h not admitted, 1 h without signal.", 3600},
		{"readmitted, and then no signal", stat.NotAdmitted, [2]int{72, 276}, [2]int{72, 288}, "No signal since 23:00", "17 h not admitted, 1 h without signal.", 3600},
		{"a lost night", "data_lost", [2]int{0, 72}, [2]int{0, 72}, "The rhythm cannot be judged: the result lacks 6 h.", "Missing from 00:00 to 06:00, because the recording on gw-1 was lost.", 0},
		{"a quarter of an hour behind", "not_committed", [2]int{285, 288}, [2]int{285, 288}, "Nothing found in 23 h 45 min, but the result lacks 15 min.", "Not read: 15 min missing.", 0},
		{"further behind", "not_committed", [2]int{284, 288}, [2]int{284, 288}, "The rhythm cannot be judged: the result lacks 20 min.", "Not read: 20 min missing.", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := days.New(from, true)
			clear(d.Epoch[tt.noBeats[0]:tt.noBeats[1]])
			c := d.Trend("p-0001")
			c.AddAbsence(stat.Absence{Reason: tt.reason, Gateway: "gw-1", From: at(tt.absent[0]), To: at(tt.absent[1]), Ongoing: tt.absent[1] == days.Epochs})
			f := FindingOf(c, 24*time.Hour)
			if !strings.HasPrefix(f.Title, tt.title) || !strings.Contains(f.Text, tt.text) {
				t.Errorf("got %q and %q, want %q and %q", f.Title, f.Text, tt.title, tt.text)
			}
			must.Equal(t, c.Total(event.SignalLost).Seconds, tt.lost)
			all := FindingOfAll(pack(t, []stat.PatientTrend{c, days.New(from, true).Trend("p-0002")}, 24*time.Hour), 24*time.Hour)
			must.ContainsIf(t, all.Text, "Missing from this result: ", tt.reason != stat.NotAdmitted)
		})
	}
}

func TestArtefactBeforeADischargeEndsNoSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	d := days.New(from, true)
	clear(d.Epoch[18*12:])
	d.AddEvent(event.Artefact, 17*time.Hour, time.Hour, 0)
	c := d.Trend("p-0001")
	must.Equal(t, FindingOf(c, 24*time.Hour).Advice, checkPatient)
	c.AddAbsence(stat.Absence{Reason: stat.NotAdmitted, From: from.Add(18 * time.Hour), To: from.Add(24 * time.Hour), Ongoing: true})
	must.Equal(t, FindingOf(c, 24*time.Hour).Advice, "")
}

func TestOnlyAPresentPatientWithoutDataIsToBeChecked(t *testing.T) {
	for discharged, want := range map[bool]string{false: checkPatient, true: ""} {
		c := stat.PatientTrend{Patient: "p-0001", Gateway: "gw-1", Missing: "no_data", Absences: []stat.Absence{{Reason: stat.NotAdmitted, Ongoing: discharged}}}
		must.Equal(t, FindingOf(c, 24*time.Hour).Advice, want)
	}
}
