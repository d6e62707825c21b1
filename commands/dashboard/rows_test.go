package dashboard

import (
	"net/http"
	"net/url"
	"regexp"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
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
