package query

import (
	"strings"
	"testing"

	"statnet/internal/cli"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

func TestDryRunSaysWhetherAllIntervalsCome(t *testing.T) {
	for statistics, isGranted := range map[string]bool{"variance, rmssd": true, "variance": false} {
		_, q := newQuerier(t, fsmtest.Keyed(t, fsmtest.Options{Statistics: statistics}))
		ask := lastHour(q)
		ask.Spec.Statistic = stat.Variance
		var out strings.Builder
		must.OK(t, dryRun(t.Context(), &out, q, noFaults, ask, false, cli.JSON))
		must.ContainsIf(t, out.String(), "also those of all intervals", isGranted)
		must.ContainsIf(t, out.String(), "no figures of all intervals: the policy rule", !isGranted)
	}
}
