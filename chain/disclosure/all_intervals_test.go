package disclosure

import (
	"fmt"
	"testing"

	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestAllIntervalsChangeNoPlan runs a variance, its repeat, and a longer one that would isolate an hour
// of one patient. Whichever of them has all=1, each gets the gaps and squares that it gets without.
func TestAllIntervalsChangeNoPlan(t *testing.T) {
	level.SkipIfQuick(t)
	inBothModes(t, "every order", func(t *testing.T, proofs bool) {
		run := func(all ...bool) (outcomes []string) {
			c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 2})
			c.Must("operator/op-1", c.Policy(`version: 1
cohorts: [{id: ward-a, patients: [`+patientList(6)+`]}]
policy: [{querier: dr-a, statistics: [variance, rmssd], signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical}]
`))
			c.Cut(20)
			c.wear([]int{3, 2}, []int{3, 2}, []int{3, 2}, []int{3, 2, 1}, []int{3, 2}, []int{3, 2})
			for i, to := range []int{1, 1, 0} {
				spec := variance()
				spec.All = all[i]
				q, err := c.ask(doctor, c.want(3, to, spec), c.Gateways...)
				must.OK(t, err)
				got, err := stat.ParseSpec(q.Record.Statistic, q.Record.Params)
				must.OK(t, err)
				must.Equal(t, got.All, all[i])
				outcomes = append(outcomes, fmt.Sprintf("opened %t, lacks %d, undivided %t", q.Outcome.Opened(), c.suppressedEpochs(q), got.Undivided))
			}
			return outcomes
		}
		want := run(false, false, false)
		must.Equal(t, want[1], "opened true, lacks 0, undivided false")
		must.Contains(t, want[2], "opened true, lacks 1,")
		must.Equal(t, run(true, false, true), want)
		must.Equal(t, run(false, true, true), want)
		must.Equal(t, run(true, true, false), want)
	})
}
