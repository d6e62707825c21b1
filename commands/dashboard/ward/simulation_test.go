package ward

import (
	"slices"
	"strings"
	"testing"

	"statnet/test/level"
	"statnet/test/wardsim"
)

func TestWardNamesEveryPatientWhoIsNotRecorded(t *testing.T) {
	level.SkipIfQuick(t)
	wardsim.Days(t, func(t *testing.T, w *wardsim.Ward, minutes int) {
		for range minutes {
			w.Step()
			page := wardOf(w.Verdict(), nil, w.Clock())
			for _, p := range w.Overdue(wardsim.PageDelay) {
				want := p.ID
				if p.IsHidden {
					want = "The list of residents cannot be read."
				} else if icon := iconOf(page, p.ID, p.Gateway); icon != "look" {
					t.Fatalf("at %s, the row of %+v has the icon %q", w.Now, p, icon)
				}
				if !slices.ContainsFunc(page.Needs, func(n need) bool { return strings.Contains(n.Title+n.Text, want) }) {
					t.Fatalf("at %s, no problem has %q for %+v: %q", w.Now, want, p, page.Needs)
				}
			}
		}
	})
}

func TestNothingNeedsAttentionOnAHealthyWard(t *testing.T) {
	level.SkipIfQuick(t)
	w := wardsim.Calm(t)
	for range 3 * 60 {
		w.Step()
		if page := wardOf(w.Verdict(), nil, w.Clock()); len(page.Needs) > 0 || page.Partial {
			t.Fatalf("at %s: %+v", w.Now, page)
		}
	}
}

// iconOf returns the icon in a patient's row, or "" if the gateway's card has none for her.
func iconOf(page wardPage, patient, gateway string) string {
	for _, g := range page.Gateways {
		for _, row := range g.Patches {
			if g.ID == gateway && row.Title == patient {
				return row.Icon()
			}
		}
	}
	return ""
}
