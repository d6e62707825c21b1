package dashboard

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/queriertest"
	"statnet/test/testkit"
)

func TestTodayNamesThoseWhoHaveLeftWithinItsWindow(t *testing.T) {
	start := time.UnixMilli(fsmtest.StartMS)
	testkit.At(t, start.Add(30*time.Hour), func(t *testing.T) {
		l := fsmtest.Keyed(t, fsmtest.Options{Approvals: 1})
		ward := fsmtest.NewWard(l, "p-0001", "p-0002", "p-0003", "p-0004")
		l.Cut(24 * 3600_000)
		queriertest.DischargeAndKeep(ward, "p-0001", 90*24*time.Hour)
		queriertest.DischargeAndKeep(ward, "p-0002", 2*time.Hour)
		ward.Discharge("p-0003")
		ward.Discharge("p-0005") // another doctor's patient
		l.Cut(3600_000)
		w := newAnsweringWard(t)
		followLedger(t, w.s, l)
		w.pauses["p-0001"] = start.Add(23 * time.Hour)
		keepDay(t, w.s, start.Add(20*time.Hour), func(to time.Time) []stat.PatientCourse {
			return []stat.PatientCourse{w.course("p-0003", to.Add(-24*time.Hour), to)}
		})
		wantAll(t, w.page("/"), "<b>p-0001</b> left")

		page := w.query("24h")
		wantAll(t, page, "Nothing new in 1 patient; 3 discharged", "<b>p-0002</b> left", "no longer allows", "/patients/p-0003?of=", "lacks the time after")
		wantNone(t, page, "p-0005", "patient p-0002", "patient p-0003")

		form := url.Values{"sure": {"yes"}}
		for _, field := range hiddenField.FindAllStringSubmatch(page, -1) {
			form.Set(field[1], field[2])
		}
		code, _ := w.post("/ask", form)
		must.Equal(t, code, http.StatusSeeOther)
		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		wantAll(t, w.page("/"), "/patients/p-0001?of=", ">Pause, 5")

		entries, err := w.s.workspace.listEntries(0, "")
		must.OK(t, err)
		must.Equal(t, len(w.s.workspace.findDepartures(entries, start.Add(25*time.Hour))), 0)
	})
}
