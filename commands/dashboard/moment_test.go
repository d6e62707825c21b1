package dashboard

import (
	"net/http"
	"net/url"
	"regexp"
	"testing"
	"time"

	"statnet/ecg/synth"
	"statnet/stat"
	"statnet/test/courses"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestTheECGOfAMomentIsQueriedForItsWholeHour(t *testing.T) {
	testkit.At(t, time.Date(2026, 12, 22, 8, 31, 0, 0, time.UTC), func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course ecg", "p-0001"), trendRule("course", "p-0002"))
		pause := time.Date(2026, 12, 22, 3, 12, 0, 0, time.UTC)
		w.pauses["p-0001"], w.pauses["p-0002"] = pause, pause
		w.query("24h")
		wantAll(t, w.page("/patients/p-0001"), `name="at" value="2026-12-22T03:12:00Z"`, "Only 30 s of every five minutes")
		wantNone(t, w.page("/patients/p-0002"), "Query ECG")
		for _, tt := range []struct{ patient, at, want string }{
			{"p-0001", "2026-12-22T03:12:00Z", "03:00 to 04:00"},
			{"p-0001", pause.Add(48 * time.Minute).Local().Format(typedMoment), "04:00 to 05:00"},
			{"p-0001", "2026-12-22T08:24:59Z", "08:00 to 08:25"},
			{"p-0001", "2026-12-22T08:25:00Z", "no ECG of that time yet"},
			{"p-0001", "soon", "cannot be read"},
			{"p-0002", "2026-12-22T03:12:00Z", "may not see"},
		} {
			code, got := w.post("/patients/"+tt.patient+"/ecg", url.Values{"at": {tt.at}, "sure": {"yes"}})
			if code == http.StatusSeeOther {
				w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
				request := w.requests[len(w.requests)-1]
				must.Equal(t, request.Spec.ECG, true)
				wantAll(t, w.page("/ask"), `href="/patients/p-0001?at=`)
				got = request.From.UTC().Format("15:04") + " to " + request.To.UTC().Format("15:04")
			}
			must.Contains(t, got, tt.want)
		}
	})
}

func TestThePageOpensOnTheNearestStrip(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course ecg", "p-0001"))
		seven := eightOClock.Add(-time.Hour)
		id := keepDay(t, w.s, eightOClock, func(to time.Time) []stat.PatientCourse {
			c := w.course("p-0001", to.Add(-24*time.Hour), to)
			c.ECG = []stat.ECG{courses.ECG(seven, synth.Sinus, 70, 0), courses.ECG(seven.Add(5*time.Minute), synth.Sinus, 70, 0)}
			return []stat.PatientCourse{c}
		})
		open := regexp.MustCompile(`(?s)class="pane open.*?</h3>`)
		for after, want := range map[time.Duration][2]string{
			29 * time.Second:  {"The strip from 07:00:00 covers 07:00:29.", "07:00"},
			50 * time.Second:  {"No strip of this result covers 07:00:50. The nearest one ends 20 s earlier.", "07:00"},
			280 * time.Second: {"The nearest one begins 20 s later.", "07:05"},
			300 * time.Second: {"The strip from 07:05:00 covers 07:05:00.", "07:05"},
		} {
			page := w.page(task{ID: id, patient: "p-0001", moment: seven.Add(after)}.Address())
			wantAll(t, page, want[0])
			must.Contains(t, open.FindString(page), want[1])
		}
	})
}
