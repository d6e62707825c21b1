package dashboard

import (
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

func TestTheFirstSheetHasTheReading(t *testing.T) {
	level.SkipIfQuick(t)
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := treating(t, "p-0001")
		keepEpisodes(t, s, episode{vt, -time.Hour, time.Minute, 180},
			episode{event.Pause, -2 * time.Hour, 6 * time.Second, 0}, episode{event.Pause, -3 * time.Hour, 4 * time.Second, 0})
		b.shows(first, "Heart rhythm report.*Look at the ECG.*Doctor’s reading. Suspected VT: not reviewed. Pause: not reviewed.*automatic and uses one ECG lead")
		b.read("Sustained", confirmed)
		b.shows(first, "Confirmed: Sustained wide-complex tachycardia, VT, 180/min.*Doctor’s reading. Suspected VT: confirmed")
		must.Lacks(t, b.page(first), "Look at the ECG")

		b.read("Sustained", artefact)
		b.read("Pause, 6 s", confirmed)
		b.shows(first, "Doctor’s reading. Pause: 1 confirmed, 1 not reviewed; the most urgent one: confirmed")
		must.Lacks(t, b.page(first), "Confirmed:")
		b.read("Pause, 4 s", confirmed)
		must.Contains(t, b.page(first), "Confirmed: Pause, 6 s", `class="kind look"`)
	})
}
