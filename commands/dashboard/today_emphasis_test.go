package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestOnlyAnEventThatNotifiesOrAMissingHeartbeatIsGrave(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		kind   event.Kind
		length time.Duration
		rate   int
		want   bool
	}{
		{event.Pause, 4 * time.Second, 0, false},
		{event.Pause, 6 * time.Second, 0, true},
		{event.VentricularTachycardia, 5 * time.Second, 150, false},
		{event.VentricularTachycardia, 40 * time.Second, 150, true},
		{event.SignalLost, time.Hour, 0, true},
		{event.Artefact, time.Hour, 0, true},
	} {
		testkit.At(t, eightOClock, func(t *testing.T) {
			s, b := treating(t, "p-0001")
			d := days.New(eightOClock.Add(-24*time.Hour), true)
			d.AddEvent(tt.kind, 23*time.Hour, tt.length, tt.rate)
			keepDay(t, s, eightOClock, func(time.Time) []stat.PatientTrend { return []stat.PatientTrend{d.Trend("p-0001")} })
			wantAll(t, b.page("/"), "1 of 1 patient to review")
			if got := strings.Contains(b.page("/"), `class="grave"`); got != tt.want {
				t.Errorf("%v of %v: got grave %t, want %t", tt.kind, tt.length, got, tt.want)
			}
		})
	}
}

func TestTodayOmitsUnreadTimeOfUnderThreeSeconds(t *testing.T) {
	for seconds, want := range map[uint64]bool{2: false, 3: true} {
		c := days.New(eightOClock.Add(-24*time.Hour), true).Trend("p-0001")
		c.UnreadSeconds = seconds
		must.ContainsIf(t, atRound(c).Text(), "Not read", want)
	}
}

func TestARowSaysOnceThatItsGatewayDidNotAnswer(t *testing.T) {
	c := stat.PatientTrend{Patient: "p-0001", Gateway: "gw-1", Missing: "no_answer"}
	c.AddAbsence(stat.Absence{Reason: "no_answer", Gateway: "gw-1", From: eightOClock.Add(-24 * time.Hour), To: eightOClock, Ongoing: true})
	must.Equal(t, strings.Count(atRound(c).Head()+atRound(c).Text(), "answer"), 1)
}

func TestAPatientsWeekHasHerNameAndItsDays(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course", "p-0001"))
		w.saveName("p-0001", "name", "Test Name")
		w.query("168h")
		wantAll(t, w.page("/answers"), "Test Name (p-0001)")
		must.Equal(t, namesInPage(w.s.workspace.knownNames(), report.Page{Whom: "Patient p-0001"}).Whom, "Patient Test Name (p-0001)")
		wantAll(t, w.page("/patients/p-0001"), ">Sat</text>")
		wantNone(t, w.page("/patients/p-0001"), ">00</text>")
	})
}
