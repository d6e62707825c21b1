package report

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

var tenOClock = time.Date(2026, 11, 23, 10, 0, 0, 0, time.UTC)

func missingPart(patient, gateway, reason string, from, to time.Duration) MissingPart {
	return MissingPart{Patient: patient, Gateway: gateway, Reason: reason, From: tenOClock.Add(from), To: tenOClock.Add(to)}
}

func TestEachReasonHasOneSentence(t *testing.T) {
	var s Shortfall
	s.SetMissing([]MissingPart{
		missingPart("p-3", "gw-2", "gateway_silent", 0, 10*time.Minute),
		missingPart("p-1", "gw-1", "erased", 0, 15*time.Hour),
		missingPart("p-2", "gw-3", "gateway_silent", 0, time.Hour),
		missingPart("p-3", "gw-2", "gateway_silent", time.Hour, 70*time.Minute),
	})
	must.Equal(t, s.Text, "Missing: 15 h of p-1 (23 Nov 10:00 to 24 Nov 01:00), because the recording on gw-1 was erased. "+
		"Missing: 20 min to 1 h of each of p-2, p-3, because gw-2, gw-3 did not answer.")
}

// TestAnOutageDisplacesNoOtherReason has 1,000 silent gateways and one erased patient.
func TestAnOutageDisplacesNoOtherReason(t *testing.T) {
	var parts []MissingPart
	for i := range 16_000 {
		parts = append(parts, missingPart(fmt.Sprintf("p-%05d", i), fmt.Sprintf("gw-%03d", i/16), "gateway_silent", 0, time.Hour))
	}
	erased := missingPart("p-99999", "gw-999", "erased", 0, time.Hour)
	var s Shortfall
	s.SetMissing(append(parts, erased))
	must.Equal(t, []int{len(s.Missing), s.Unlisted}, []int{500, 15_501})
	must.Equal(t, s.Missing[0], erased)
	if len(s.Text) > 400 || !strings.Contains(s.Text, "and 15994 more") || !strings.Contains(s.Text, "and 994 more did not answer") {
		t.Errorf("text = %q, want a short one that counts all patients and gateways", s.Text)
	}
}

func TestEveryDocumentSaysWhatIsMissingOrWithheld(t *testing.T) {
	in := inputOf(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR})
	in.Output.Partial = &Shortfall{Title: "Partial result."}
	in.Output.Partial.SetMissing([]MissingPart{missingPart("p-1", "gw-1", "data_lost", 0, time.Hour)})
	in.Output.ExplainUndivided("a patient moved")
	all := map[string]string{"table": strings.Join(strings.Fields(printedAs(t, cli.Table, in.Output)), " "), "csv": printedAs(t, cli.CSV, in.Output)}
	for name, render := range map[string]func(io.Writer) error{"page": in.WriteHTML, "sheet": in.WriteCSV, "bundle": func(w io.Writer) error { return in.WriteFHIR(w, "") }} {
		all[name] = document(t, render)
	}
	for name, got := range all {
		for _, want := range []string{"because the recording on gw-1 was lost", "are withheld, because a patient moved"} {
			if !strings.Contains(got, want) {
				t.Errorf("the %s lacks %q", name, want)
			}
		}
	}
}

func TestAStudyNamesAMissingPatientWithoutTheLengthOfItsWindow(t *testing.T) {
	part := missingPart("p-1", "gw-1", "erased", 0, 169*time.Hour)
	part.IsOfStudy = true
	must.Equal(t, DescribeParts([]MissingPart{part}), []string{"missing: p-1, because the recording on gw-1 was erased"})
}
