//go:build e2e

package network

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/ecg/event"
	"statnet/roles/querier/report"
	"statnet/stat"
	"statnet/test/must"
)

// arrest is an ECG whose heart stops after 290 s and beats again after 910 s, so that its second
// and third epoch have no beat.
func arrest() (samples []byte) {
	qrs := []int{0, -100, 400, 1200, 500, -250, -100, 0}
	for i := range int(history/time.Second) * 125 {
		microvolts := (i*7+i/13)%9 - 4
		if second, at := i/125, i%100; at < len(qrs) && (second < 290 || second >= 910) {
			microvolts += qrs[at]
		}
		samples = fmt.Appendf(samples, "%d\n", microvolts)
	}
	return samples
}

// TestBeatlessEpochsWithProofs: verifiers accept the proofs of two beatless epochs and of the one
// behind them. The doctor gets their notes, and a cohort result does not count the patient in them.
func TestBeatlessEpochsWithProofs(t *testing.T) {
	n := Start(t, Options{Gateways: 1, Patients: 3, Timeout: 3 * time.Minute, Proofs: testKeys(t), ECG: map[string][]byte{"p-0001": arrest()},
		Policy: func(c *config.Cluster) []config.Rule {
			rule := config.Rule{Querier: "dr-a", Statistics: []string{"mean", "course"}, Signals: []string{"rr"}, MinCohort: 2, Purpose: "clinical"}
			rule.Cohorts, rule.Patients = []string{c.Cohorts[0].ID}, c.Cohorts[0].Patients
			return []config.Rule{rule}
		}})
	her := record.PseudonymOf(n.Cluster.Name, "p-0001")
	still := n.Request(stat.Mean, stat.RR)
	still.To = still.From.Add(2 * epochSeconds * time.Second)
	if a := ask(t, n, still); a.Partial() || len(a.Query.IncludedPatients()) != 2 || slices.Contains(a.Query.IncludedPatients(), her) {
		t.Errorf("beatless epochs: partial %t, %d patients; want a complete result about the 2 others", a.Partial(), len(a.Query.IncludedPatients()))
	}

	// The recordings ended at least ten minutes ago, and the gateway has only just committed to them.
	latest := n.Request(stat.Mean, stat.RR)
	latest.To = n.To.Add(epochSeconds * time.Second)
	if a := ask(t, n, latest); a.Partial() || len(a.Query.IncludedPatients()) != 3 {
		t.Errorf("beyond the recordings: partial %t, %d patients; want a complete result about all 3", a.Partial(), len(a.Query.IncludedPatients()))
	}

	still.Spec, still.Patients = stat.Spec{Statistic: stat.Trend, Signal: stat.RR}, []string{"p-0001"}
	a := ask(t, n, still)
	trends := slices.Collect(report.TrendsOf(a.Result).Unpacked())
	if len(trends) != 1 || a.Partial() {
		t.Fatalf("trend: partial %t, %s", a.Partial(), marshal(t, a.Result))
	}
	c := trends[0]
	must.Equal(t, c.Missing, "")
	must.Equal(t, c.Beats, 0)
	if c.AnalysedSeconds == 0 || len(c.Events) == 0 {
		t.Fatalf("got %s, want analysed time and events from the notes", marshal(t, c))
	}
	must.Equal(t, c.Events[0].Kind, event.Asystole)
}
