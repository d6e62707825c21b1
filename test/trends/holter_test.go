package trends

import (
	"strings"
	"testing"
	"time"

	"statnet/roles/querier/report"
)

func TestEachCaseHasItsEventFirstWithAStrip(t *testing.T) {
	want := []string{"Nothing found", "Irregular rhythm", "Tachycardia, 165/min", "Pause, 4.2 s", "Sustained wide-complex", "Suspected ventricular fibrillation",
		"Asystole, 15 s", "Non-sustained VT", "No signal since", "The rhythm cannot be judged"}
	for i, c := range Holter(time.Date(2026, 11, 18, 8, 0, 0, 0, time.UTC)) {
		f := report.FindingOf(c, 24*time.Hour)
		if !strings.HasPrefix(f.Headline, want[i]) {
			t.Errorf("%s: headline %q, want %q", Cases[i], f.Headline, want[i])
		}
		if len(f.Events) > 0 && !f.Events[0].Kind.Unread() && c.StripOf(f.Events[0]) == nil {
			t.Errorf("%s: no strip shows %+v", Cases[i], f.Events[0])
		}
	}
}
