package dashboard

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report/names"
	"statnet/stat"
	"statnet/test/courses"
	"statnet/test/days"
	"statnet/test/must"
	"statnet/test/testkit"
)

func wantAll(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("the page lacks %q:\n%s", text, page)
		}
	}
}

func TestAShorterTrendAddsItsUrgentFindingsToTheDay(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001", "p-0002")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientCourse {
			quiet := days.New(to.Add(-24*time.Hour), true)
			return []stat.PatientCourse{quiet.Course("p-0001"), quiet.Course("p-0002")}
		})
		time.Sleep(3 * time.Hour)
		to := time.Now().Truncate(5 * time.Minute)
		from := to.Add(-time.Hour)
		still, fast := days.New(from, true), days.New(from, true)
		still.AddEvent(event.Asystole, 10*time.Minute, 12*time.Second, 0)
		fast.AddEvent(event.Tachycardia, 10*time.Minute, 10*time.Minute, 125)
		hour, err := courses.KeepWindow(s.workspace.querier.Dir, to, from, to, []stat.PatientCourse{still.Window("p-0001", from, to), fast.Window("p-0002", from, to)})
		must.OK(t, err)

		page := b.page("/")
		compare(t, listed(page), "p-0001: Nothing found in 24 h", "p-0002: Nothing found in 24 h")
		wantAll(t, page, "<h1>1 of 2 patients to review</h1>", `href="/patients/p-0001?of=`+hour+`"`, "Asystole, 12 s at 10:10", "data until today 08:00, 3 h ago")
		must.Lacks(t, page, "Tachycardia")

		keepDay(t, s, time.Now(), func(time.Time) []stat.PatientCourse {
			return []stat.PatientCourse{days.New(to.Add(-24*time.Hour), true).Course("p-0001"), days.New(to.Add(-24*time.Hour), true).Course("p-0002")}
		})
		must.Lacks(t, b.page("/"), "shorter trend")
	})
}

// TestPatternsAreReviewedLikeEvents uses a patient with known AF, which must not hide her ventricular beats.
func TestPatternsAreReviewedLikeEvents(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001")
		testkit.Write(t, s.workspace.querier.Dir+"/"+names.TableFile, "patient,known\np-0001,AF\n")
		d := days.New(time.Now().Truncate(5*time.Minute).Add(-24*time.Hour), true)
		d.SetRate(72, 96, 31)
		d.AddEvent(event.Bradycardia, 6*time.Hour, 2*time.Hour, 31)
		d.SetRate(120, 122, 43)
		d.SetVentricular(0, 288, 40)
		d.SetVentricular(200, 201, 350)
		keepDay(t, s, time.Now(), func(time.Time) []stat.PatientCourse { return []stat.PatientCourse{d.Course("p-0001")} })
		for _, next := range [][2]string{{"slow", "Bradycardia"}, {"ventricular_rhythm", "Mostly ventricular"}, {"slow_rate", "Slow rate"}, {"ventricular_burden", "Frequent ventricular"}} {
			page := b.page("/")
			compare(t, listed(page), "p-0001: "+next[1]+".*")
			wantAll(t, page, "Review first")
			if code, text := b.post("/patients/p-0001/read", url.Values{"finding": {next[0]}, "verdict": {confirmed}}); code != http.StatusSeeOther {
				t.Fatalf("reading of %s = %d %s", next[0], code, text)
			}
		}
		wantAll(t, b.page("/"), "Nothing new in 1 patient")
		wantAll(t, b.page("/patients/p-0001"), "Slow rate, 1 event between")
	})
}
