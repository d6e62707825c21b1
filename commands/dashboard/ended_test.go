package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/days"
	"statnet/test/must"
	"statnet/test/testkit"
)

// VF fades into noise, and then the patch sends nothing. The doctor queries ten minutes later.
func TestPages2AnEndThatBeginsWithNoiseIsNamedAsAnEnd(t *testing.T) {
	from := time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)
	const end, last = 23*time.Hour + 50*time.Minute, days.Epochs - 1
	d := days.New(from, true)
	d.AddEvent(event.VentricularFibrillation, end-4*time.Minute, 3*time.Minute+33*time.Second, 0)
	d.AddEvent(event.Artefact, end-27*time.Second, 28*time.Second, 0)
	d.Epoch[last-1], d.Epoch[last] = nil, nil
	title := report.FindingOf(d.Trend("p-0001"), 24*time.Hour).Title
	must.Contains(t, title, "Check the patient first")
	if !strings.Contains(title, "signal since") {
		t.Errorf("the title does not say that the signal has ended: %s", title)
	}
}

func TestEveryFormatNamesTheEndOfTheSignal(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001")
		const noise = -10*time.Minute - 27*time.Second
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			d := dayWith(to, episode{vf, noise - time.Minute, time.Minute, 0}, episode{event.Artefact, noise, 28 * time.Second, 0})
			d.Epoch[days.Epochs-2], d.Epoch[days.Epochs-1] = nil, nil
			return []stat.PatientTrend{d.Trend("p-0001")}
		})
		for _, path := range []string{"/", first, first + "/report.html", first + "/report.csv", first + "/fhir.json"} {
			_, text := b.get(path)
			must.Contains(t, text, "No readable signal since 07:49")
			must.Lacks(t, text, "at least 27 s")
		}
	})
}

func TestNoiseWithinTheLastEpochIsNoEnd(t *testing.T) {
	c := dayWith(eightOClock, episode{event.Artefact, -3 * time.Minute, time.Minute, 0}, episode{event.SignalLost, -2 * time.Minute, 2 * time.Minute, 0}).Trend("p-0001")
	must.HasPrefix(t, report.FindingOf(c, 24*time.Hour).Title, "Nothing found")
	must.Equal(t, len(c.Events), 2)
	for _, e := range c.Events {
		must.Equal(t, report.AsWorded(c, e).EndsSignal, false)
	}
}
