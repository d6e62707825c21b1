package report

import (
	"testing"

	"statnet/config"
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
