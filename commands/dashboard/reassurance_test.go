package dashboard

import (
	"errors"
	"net/url"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestOnePauseDoesNotExplainHoursOfNoise(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		c := dayWith(eightOClock, episode{event.Pause, -time.Hour, 4 * time.Second, 0}).Trend("p-0001")
		c.RejectedBeats = c.Beats * 45 / 100
		for i := range 140 {
			c.FiveMinutes[i].Analysable = false
		}
		b, _ := showing(t, c)
		b.post(first+"/read", url.Values{"finding": {"pauses"}, "verdict": {confirmed}})
		compare(t, listed(b.page("/")), "p-0001: Pause, 4.*")
		wantNone(t, b.page("/"), "Nothing new in 1 patient")
	})
}

func TestADischargedRowKeepsTheEndOfTheSignal(t *testing.T) {
	testkit.At(t, ledgerHour(50), func(t *testing.T) {
		w := wardAfterDischarge(t, 46, "p-0001", "p-0004")
		keepDay(t, w.s, ledgerHour(46), func(to time.Time) []stat.PatientTrend {
			d := dayWith(to, episode{vt, to.Sub(eightOClock) - 250*time.Minute, time.Minute, 180}, episode{event.Asystole, to.Sub(eightOClock) - 6*time.Hour, 15 * time.Second, 0})
			clear(d.Epoch[days.Epochs-48:])
			return []stat.PatientTrend{d.Trend("p-0001")}
		})
		wantAll(t, w.page("/"), "Asystole", "180/min", "signal since")
	})
}

func TestADischargedRowKeepsItsDoubtAfterAReading(t *testing.T) {
	testkit.At(t, ledgerHour(50), func(t *testing.T) {
		w := wardAfterDischarge(t, 46, "p-0001", "p-0004")
		id := keepDay(t, w.s, ledgerHour(46), func(to time.Time) []stat.PatientTrend {
			d := dayWith(to, episode{event.Pause, to.Sub(eightOClock) - time.Hour, 4 * time.Second, 0})
			clear(d.Epoch[:220])
			return []stat.PatientTrend{d.Trend("p-0001")}
		})
		w.post(first+"/read?of="+id, url.Values{"finding": {"pauses"}, "verdict": {confirmed}})
		wantAll(t, w.page("/"), "Pause, 4", "of 24")
	})
}

func TestUnreviewedAFIsNotConfirmed(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		c := dayWith(eightOClock, episode{event.Pause, -time.Hour, 4 * time.Second, 0}).Trend("p-0001")
		from := eightOClock.Add(-5 * time.Hour)
		c.Events = append(c.Events, stat.Event{Kind: event.AtrialFibrillation, From: from, To: from.Add(time.Hour), HeartRate: 100, Source: c.Events[0].Source})
		b, _ := showing(t, c)
		b.read("Pause, 4 s", confirmed)
		wantAll(t, b.page(first), "Suspected AF: not reviewed")
		wantNone(t, b.page(first), "Confirmed: Pause")
	})
}

func TestARefusalWaitsOnHerPage(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		w := newAnsweringWard(t, trendRule("course ecg", "p-0001"))
		w.query("24h")
		w.fails["p-0001"] = errors.New("refused")
		w.post(first+"/ecg", url.Values{"at": {eightOClock.Add(-5 * time.Hour).Format(typedMoment)}})
		w.s.workspace.runTask(t.Context(), <-w.s.workspace.queue)
		must.Contains(t, w.page(first), "No result: ECG of p-0001")
	})
}
