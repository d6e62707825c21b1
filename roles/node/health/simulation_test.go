package health_test

import (
	"fmt"
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/wardsim"
)

func printedStatus(t *testing.T, w *wardsim.Ward) string {
	var out strings.Builder
	must.OK(t, w.Verdict().Print(&out, cli.Table))
	return strings.Join(strings.Fields(out.String()), " ")
}

func TestStatusNamesEveryPatientWhoIsNotRecorded(t *testing.T) {
	wardsim.Days(t, func(t *testing.T, w *wardsim.Ward, minutes int) {
		checked := 0
		for range minutes {
			w.Step()
			out := printedStatus(t, w)
			for _, p := range w.Overdue(wardsim.PageDelay) {
				want := fmt.Sprintf("NOT RECORDED at %s: patient %s", p.Gateway, p.ID)
				if p.IsHidden {
					want = "That list may lack patients"
				}
				if checked++; !strings.Contains(out, want) {
					t.Fatalf("at %s, status lacks %q for %+v:\n%s", w.Now, want, p, out)
				}
			}
		}
		if checked == 0 {
			t.Error("every patient was recorded throughout, so this seed tests nothing")
		}
	})
}

func TestStatusCountsEveryPatientOfAHealthyWard(t *testing.T) {
	level.SkipIfQuick(t)
	w := wardsim.Calm(t)
	for range 3 * 60 {
		w.Step()
		if out, want := printedStatus(t, w), fmt.Sprintf("%d of %[1]d patients are recorded.", len(w.Patients)); !strings.HasSuffix(out, want) {
			t.Fatalf("at %s, status does not end with %q:\n%s", w.Now, want, out)
		}
	}
}
