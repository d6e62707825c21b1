package ecg

import (
	"strings"
	"testing"

	"statnet/test/must"
)

func TestVariabilityComesFirstAndOnlyCSVHasItsSums(t *testing.T) {
	path := written(t, "rr.csv", "rr_ms\n"+strings.Repeat("800\n821\n834\n812\n789\n", 40))
	table := mustRun(t, "hrv", path)
	figures, source, _ := strings.Cut(table, "\n\n")
	must.HasPrefix(t, figures, "SDNN ")
	must.Contains(t, source, "from its list of intervals", "accepted by the artefact filter")
	must.ContainsIf(t, table, "S1", false)
	must.Contains(t, mustRun(t, "hrv", path, "--output", "csv"), "(list, clean, none)", "\nS1,", "\nD2,")
}
