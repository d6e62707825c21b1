package report

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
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

// formatsOf returns a day's trends in every format, each with single spaces between its words.
func formatsOf(t *testing.T, from time.Time, all ...stat.PatientTrend) map[string]string {
	t.Helper()
	in := emptyInput()
	in.Output.Window, in.Output.Gateways = OutputWindow{From: from, To: from.Add(24 * time.Hour)}, Gateways{Asked: 1, Included: 1}
	in.setTrends(t, all)
	formats := map[string]string{
		"terminal": printedAs(t, cli.Table, in.Output), "JSON": printedAs(t, cli.JSON, in.Output), "CSV": printedAs(t, cli.CSV, in.Output),
		"HTML": document(t, in.WriteHTML), "FHIR": bundleOf(t, in, ""), "stored warnings": fmt.Sprint(in.Page().Caveats().Faults),
	}
	for name, text := range formats {
		formats[name] = strings.Join(strings.Fields(text), " ")
	}
	return formats
}

func TestEveryFormatNamesTheCutOfATrend(t *testing.T) {
	level.SkipIfQuick(t)
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	const said = "the result leaves out 22 Nov 23:58 to 23 Nov 00:00 UTC"
	for _, cut := range [][]stat.Period{nil, {{From: from.Add(-2 * time.Minute), To: from}}} {
		healthy, empty := days.New(from, true).Trend("p-0001"), stat.PatientTrend{Patient: "p-0002", Gateway: "gw-1", Missing: "no_data"}
		healthy.Cut, empty.Cut = cut, cut
		for whom, all := range map[string][]stat.PatientTrend{"one": {healthy}, "empty": {empty}, "several": {healthy, empty}} {
			for format, text := range formatsOf(t, from, all...) {
				t.Run(whom+" in "+format, func(t *testing.T) {
					must.ContainsIf(t, text, said, cut != nil)
					if format == "terminal" {
						must.Equal(t, strings.Count(text, said), len(cut))
					}
					if cut != nil {
						must.Lacks(t, text, "time was read")
					}
				})
			}
		}
		must.ContainsIf(t, FindingOf(healthy, 24*time.Hour).Text, AllRead, cut == nil)
	}
}

const fileLength = 6*time.Hour + 2*time.Minute

// fileTrend returns the trend of a day whose signal stops after fileLength, without a mark for the end of a file.
func fileTrend(from time.Time, change func(*days.Day)) stat.PatientTrend {
	d := days.New(from, true)
	clear(d.Epoch[6*12+1:])
	change(d)
	d.AddEvent(event.SignalLost, fileLength, 3*time.Minute, 0)
	return d.Trend("p-0001")
}

func afterFile(from time.Time, length time.Duration) *stat.Period {
	return &stat.Period{From: from.Add(length), To: from.Add(24 * time.Hour)}
}

func TestOnlyWhatIsInAFileEndsItsSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	endingIn := func(kind event.Kind, length time.Duration) func(*days.Day) {
		return func(d *days.Day) { d.AddEvent(kind, fileLength-length, length, 0) }
	}
	for name, tt := range map[string]struct {
		change func(*days.Day)
		title  string
		check  bool
	}{
		"a healthy end":           {func(*days.Day) {}, "Nothing found in 6 h 2 min.", false},
		"a second without signal": {endingIn(event.SignalLost, time.Second), "Nothing found in 6 h", false},
		"3 s without signal":      {endingIn(event.SignalLost, 3*time.Second), "Nothing found in 6 h", false},
		"4 s without signal":      {endingIn(event.SignalLost, 4*time.Second), "No signal since 06:01", true},
		"8 s of noise":            {endingIn(event.Artefact, 8*time.Second), "No readable signal since 06:01", true},
		"noise, and then beats":   {func(d *days.Day) { d.AddEvent(event.Artefact, fileLength-13*time.Second, 8*time.Second, 0) }, "Nothing found in 6 h", false},
		"a pause":                 {endingIn(event.Pause, 6*time.Second), "until the recording ends", true},
		"a pause, and then beats": {func(d *days.Day) { d.AddEvent(event.Pause, fileLength-11*time.Second, 6*time.Second, 0) }, "Pause", false},
		"a pause after a longer one": {func(d *days.Day) {
			d.AddEvent(event.Pause, time.Hour, 9*time.Second, 0)
			endingIn(event.Pause, 6*time.Second)(d)
		}, "06:01, until the recording ends", true},
		"VT":                     {endingIn(event.VentricularTachycardia, 7*time.Second), "until the recording ends", true},
		"an hour without signal": {endingIn(event.SignalLost, time.Hour), "No signal since 05:02", true},
		"an hour of noise":       {endingIn(event.Artefact, time.Hour), "No readable signal since 05:02", true},
		"an asystole":            {endingIn(event.Asystole, 20*time.Second), "No heartbeat since 06:01", true},
		"VF":                     {endingIn(event.VentricularFibrillation, time.Minute), "until the recording ends", true},
		"VF, and then no signal": {func(d *days.Day) {
			d.AddEvent(event.VentricularFibrillation, fileLength-35*time.Second, 30*time.Second, 0)
			endingIn(event.SignalLost, 5*time.Second)(d)
		}, "No signal since 06:01", true},
	} {
		t.Run(name, func(t *testing.T) {
			c := fileTrend(from, tt.change)
			must.Equal(t, FindingOf(c, 24*time.Hour).Advice, checkPatient) // as for a live patch
			c.AfterFile = afterFile(from, fileLength)
			f := FindingOf(c, 24*time.Hour)
			must.Contains(t, f.Title, tt.title)
			must.ContainsIf(t, f.Title, checkPatient, tt.check)
			must.ContainsIf(t, describeBriefly(c, 24*time.Hour, 70), checkPatient, tt.check)
			must.Contains(t, describeBriefly(c, 24*time.Hour, 70), tt.title)
			must.Contains(t, f.Text, "The recording ended at 06:02.")
			must.Contains(t, f.NotRead, "17 h 58 min after the recording ended")
		})
	}
}

func TestNoFormatCallsTheEndOfAFileLostSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	ended := fileTrend(from, func(*days.Day) {})
	ended.AfterFile = afterFile(from, fileLength)
	earlier := stat.PatientTrend{Patient: "p-0002", Gateway: "gw-1", Missing: "no_data", AfterFile: afterFile(from, -time.Hour)}
	for whom, all := range map[string][]stat.PatientTrend{"one": {ended}, "earlier": {earlier}, "several": {ended, earlier}} {
		formats := formatsOf(t, from, all...)
		delete(formats, "stored warnings")
		for format, text := range formats {
			t.Run(whom+" in "+format, func(t *testing.T) {
				must.Contains(t, text, "recording ended")
				must.Lacks(t, text, "first, then the patch")
				must.Lacks(t, text, "No signal since")
			})
		}
	}
}

func TestTimeAfterAFileIsNotAlsoMissing(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	c := fileTrend(from, func(d *days.Day) { clear(d.Epoch[12:24]) })
	c.AddAbsence(stat.Absence{Reason: stat.NotAdmitted, From: from.Add(12 * time.Hour), To: from.Add(24 * time.Hour), Ongoing: true})
	c.AfterFile = afterFile(from, fileLength)
	must.Equal(t, FindingOf(c, 24*time.Hour).NotRead, "Not read: 12 h not admitted, 5 h 58 min after the recording ended, 1 h without signal")
}

func TestAnAuditSeesNeitherCutNorFileEnd(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	printed := func(c stat.PatientTrend) string {
		in := emptyInput()
		in.setTrends(t, []stat.PatientTrend{c})
		in.Output.Finding = nil // an audit does not compare it
		return printedAs(t, cli.JSON, in.Output)
	}
	c := fileTrend(from, func(*days.Day) {})
	want := printed(c)
	c.AfterFile, c.Cut = afterFile(from, fileLength), []stat.Period{{From: from.Add(-time.Minute), To: from}}
	must.Equal(t, printed(c), want)
}

func TestAFileThatEndsInNoiseIsUnreadableFromItsOnset(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	c := fileTrend(from, func(*days.Day) {})
	for i := len(c.FiveMinutes) - 4; i < len(c.FiveMinutes); i++ {
		c.FiveMinutes[i] = stat.FiveMinutes{From: c.FiveMinutes[i].From, Beats: 20}
	}
	c.AfterFile = afterFile(from, fileLength)
	f := FindingOf(c, 24*time.Hour)
	must.Contains(t, f.Title, "No readable signal since 05:45")
	must.Equal(t, f.Ended.To, c.AfterFile.From)
}

func TestTheTimeAroundAFilesBeatsWasRead(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	c := fileTrend(from, func(d *days.Day) {
		d.AddEvent(event.SignalLost, 0, time.Second, 0)
		d.AddEvent(event.SignalLost, fileLength-2*time.Second, 2*time.Second, 0)
	})
	c.AfterFile = afterFile(from, fileLength)
	must.Equal(t, FindingOf(c, 24*time.Hour).NotRead, "Not read: 17 h 58 min after the recording ended")
}

func TestTheLastSecondsOfAFileAreNoShortRecording(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	c := stat.PatientTrend{Patient: "p-0001", FiveMinutes: []stat.FiveMinutes{{From: from, Beats: 7}}, UnreadSeconds: 24*3600 - 6}
	c.AfterFile = afterFile(from, 6*time.Second)
	must.Contains(t, FindingOf(c, 24*time.Hour).Title, "this period has only the last 6")
}
