package report

import (
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
)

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
