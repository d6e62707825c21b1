package dashboard

import (
	"strings"
	"testing"
	"time"

	"statnet/stat"
	"statnet/test/days"
	"statnet/test/testkit"
)

// TestPagesSayWhereEarlierDataIs: p-0001 moved 18 h ago, and p-0002 after the window's end.
func TestPagesSayWhereEarlierDataIs(t *testing.T) {
	testkit.At(t, eightOClock, func(t *testing.T) {
		s, b := entered(t, "dr-a")
		keepDay(t, s, time.Now(), func(to time.Time) []stat.PatientTrend {
			d := days.New(to.Add(-24*time.Hour), true)
			clear(d.Epoch[:6*12])
			all := []stat.PatientTrend{d.Trend("p-0001"), {Patient: "p-0002", Gateway: "gw-1", Missing: "no_data"}}
			all[0].AddElsewhere(stat.Elsewhere{Gateway: "gw-2", From: d.From, To: d.From.Add(6 * time.Hour), BeganEarlier: true})
			all[1].AddElsewhere(stat.Elsewhere{Gateway: "gw-3", From: d.From, To: to, BeganEarlier: true})
			return all
		})
		for _, tt := range [][2]string{{"/", "gw-2"}, {"/", "gw-3"}, {"/patients/p-0001", "gw-2"}, {"/patients/p-0002", "gw-3"}} {
			page := b.page(tt[0])
			if !strings.Contains(page, "Earlier data is on gateway "+tt[1]) {
				t.Errorf("%s does not name %s", tt[0], tt[1])
			}
			for _, wrong := range []string{"without signal", "No signal before", "Nothing was recorded", "Check the patient"} {
				if strings.Contains(page, wrong) {
					t.Errorf("%s says %q", tt[0], wrong)
				}
			}
		}
	})
}
