package dashboard

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestNextLeadsToThePatientsWhoNeedReview(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001", "p-0002", "p-0003", "p-0004", "p-0005", "p-0006")
		pause := func(seconds time.Duration) episode { return episode{event.Pause, -time.Hour, seconds * time.Second, 0} }
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			return []stat.PatientTrend{
				dayWith(to, episode{vf, -time.Hour, time.Minute, 0}).Trend("p-0001"),
				dayWith(to, pause(9), episode{vt, -2 * time.Hour, 4 * time.Second, 150}).Trend("p-0002"),
				dayWith(to, pause(8)).Trend("p-0003"), dayWith(to, pause(7)).Trend("p-0004"),
				dayWith(to).Trend("p-0005"), dayWith(to).Trend("p-0006"),
			}
		})
		next := regexp.MustCompile(`Next: (p-\d+)`)
		for _, step := range []struct{ patient, confirms, want string }{
			{"p-0002", "pauses", "p-0003"}, // her VT puts her below the others
			{"p-0003", "pauses", "p-0004"},
			{"p-0004", "pauses", "p-0001"},
			{"p-0001", "ventricular_fibrillation", "p-0002"},
			{"p-0002", "ventricular_tachycardia", "p-0003"}, // all are read, so it is the row below
		} {
			path := "/patients/" + step.patient
			code, _ := b.post(path+"/read", url.Values{"finding": {step.confirms}, "verdict": {confirmed}})
			must.Equal(t, code, http.StatusSeeOther)
			must.Equal(t, next.FindString(b.page(path)), "Next: "+step.want)
		}
	})
}

// showing returns the dashboard of a doctor whose only result is a trend up to eight o'clock.
func showing(t *testing.T, c stat.PatientTrend) (b *browser, id string) {
	t.Helper()
	s, b := treating(t, c.Patient)
	return b, keepDay(t, s, eightOClock, func(time.Time) []stat.PatientTrend { return []stat.PatientTrend{c} })
}

func TestARowOmitsOnlyWhatIsMinorBesideAGraveEvent(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		d := days.New(eightOClock.Add(-24*time.Hour), true)
		d.SetRate(0, days.Epochs, 105)
		d.AddEvent(event.VentricularTachycardia, 2*time.Hour, 5*time.Second, 150)
		d.AddEvent(event.SupraventricularTachycardia, 3*time.Hour, time.Minute, 125)
		clear(d.Epoch[days.Epochs-6:])
		b, _ := showing(t, d.Trend("p-0001"))
		wantAll(t, b.page("/"), "Mean rate in", "125/min")

		d.AddEvent(event.VentricularFibrillation, time.Hour, time.Minute, 0)
		b, _ = showing(t, d.Trend("p-0001"))
		wantAll(t, b.page("/"), "fibrillation", "Non-sustained VT", "signal since")
		wantNone(t, b.page("/"), "Mean rate in", "125/min")
		wantAll(t, b.page("/patients/p-0001"), "Mean rate in", "125/min")
	})
}

func TestConfirmedPausesStayTheHeadline(t *testing.T) {
	level.SkipIfQuick(t)
	for lostEpochs, heading := range map[int]string{0: "Nothing new in 1 patient", 220: "1 of 1 patient not assessable"} {
		testkit.At(t, eightOClock, func(t *testing.T) {
			d := days.New(eightOClock.Add(-24*time.Hour), true)
			pauseAllDay(d)
			clear(d.Epoch[:lostEpochs])
			c := d.Trend("p-0001")
			c.RejectedBeats = c.Beats / 3
			b, _ := showing(t, c)
			wantNone(t, b.page("/"), "do not fit")
			b.post("/patients/p-0001/read", url.Values{"finding": {"pauses"}, "verdict": {confirmed}})
			compare(t, listed(b.page("/")), `p-0001: Pause, 4.* \(and \d+ more\)`)
			wantAll(t, b.page("/"), heading)
		})
	}
}

func TestOnlyTablesHaveAByteOrderMark(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		b, id := showing(t, days.New(eightOClock.Add(-24*time.Hour), true).Trend("p-0001"))
		for _, folder := range []string{"/answers/" + id, "/patients/p-0001"} {
			must.Equal(t, strings.LastIndex(b.page(folder+"/report.csv"), "\ufeff"), 0)
			must.Lacks(t, b.page(folder+"/fhir.json"), "\ufeff")
		}
	})
}
