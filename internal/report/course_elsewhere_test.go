package report

import (
	"strings"
	"testing"
	"time"

	"statnet/ecg/event"
	"statnet/stat"
	"statnet/test/days"
)

// TestTimeBeforeAMoveIsNoLostSignal moves a patient after 6 h. The new gateway begins to record 10
// min later.
func TestTimeBeforeAMoveIsNoLostSignal(t *testing.T) {
	from := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	d := days.New(from, true)
	clear(d.Epoch[:6*12+2])
	c := d.Course("p-0001")
	c.AddElsewhere(stat.Elsewhere{Gateway: "gw-2", From: from, To: from.Add(6 * time.Hour), BeganEarlier: true})
	if lost := c.Total(event.SignalLost); len(c.Events) != 1 || c.Events[0].Duration() != 10*time.Minute || lost.Seconds != 600 || lost.Count != 1 {
		t.Errorf("events %+v with the total %+v, want 10 min without signal", c.Events, lost)
	}
	f := HolterOf(c, from, from.Add(24*time.Hour)).Page("p").Finding
	for _, want := range []string{"Earlier data is on gateway gw-2 (until " + Clock(time.Hour)(from.Add(6*time.Hour)), "Not read: 6 h on gateway gw-2, 10 min without signal."} {
		if !strings.Contains(f.Text, want) {
			t.Errorf("the finding %q lacks %q", f.Text, want)
		}
	}
}
