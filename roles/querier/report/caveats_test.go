package report

import (
	"strings"
	"testing"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/must"
)

func TestCaveatsAreDividedByTheirStoredTexts(t *testing.T) {
	permanent := []Message{
		{"Note:", "All servers run on one computer. Its administrator can decrypt every gateway's sums."},
		{"Note:", "2 of 3 servers run on one computer. Its administrator can decrypt every gateway's sums."},
		{"Note:", "2 of 4 verifiers run on one computer. The ledger does not tolerate its failure or a dishonest administrator."},
		{"Note:", config.SharedKeysWarning},
		{"Note:", "Proofs were not set up yet for this query; statnet status shows the progress."},
	}
	synthetic := []Message{{"Synthetic patients: 5 of 5.", "Their heartbeats are simulated."}}
	faults := []Message{
		{"Gateway gw-1 has no heartbeats.", "This result includes no recording from it."},
		{"Note:", "cannot read the verifying keys, so they may be test keys: no such file"},
		{"Note:", "a text of a later release"},
		{"Note:", permanent[0].Text + " And it is on fire."},
	}
	var page Page
	for _, list := range [][]Message{faults[:2], permanent, synthetic, faults[2:]} {
		page.Warnings = append(page.Warnings, list...)
	}
	must.Equal(t, page.Caveats(), Caveats{Faults: faults, Synthetic: synthetic, Permanent: permanent})
}

// TestFaultsAndPermanentCaveatsStandApart checks that each warning appears once, and in its place.
func TestFaultsAndPermanentCaveatsStandApart(t *testing.T) {
	const fault, permanent = "gw-1 omitted 1 of its patients", "The proof keys were made on one computer"
	in := fourPatients(t)
	in.Output.Gateways.Synthetic = 1
	in.Output.Verification.Warnings = []string{config.SharedKeysWarning, fault}
	inOrder(t, printedAs(t, cli.Table, in.Output), "\n\n", "\nwarning    "+fault, "\nSYNTHETIC", "Not looked for:", "\nquery ", "administrator could forge proofs")
	page := document(t, in.WriteHTML)
	inOrder(t, page, simulated, fault, `class="ward-list"`, "Source and verification", permanent, `class="foot"`)
	must.Equal(t, strings.Count(page, `class="small fault"`), 2) // with the gateway that did not answer
	inOrder(t, document(t, inputOf(t, stat.Spec{Statistic: stat.Summary, Signal: stat.RR}).WriteHTML), `class="foot"`, "not a diagnosis")
}

// inOrder checks that a text has each of the parts once, and in this order.
func inOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	last := -1
	for _, part := range parts {
		at := strings.Index(text, part)
		if n := strings.Count(text, part); n != 1 || at < last {
			t.Errorf("%q occurs %d times, first at byte %d; want it once, after byte %d", part, n, at, last)
		}
		last = at
	}
}
