package roster

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"statnet/config"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

func TestGrantAndRevoke(t *testing.T) {
	const limits = "max_repeats 32, budget 1000"
	w := newPolicyLedger(t, treating)
	ward := ids("ward-a")
	for _, step := range []struct {
		amendment
		want []string
	}{
		{grantRights(grant{Querier: "dr-b", Cohorts: ward, Statistics: ids("mean variance")}, false),
			[]string{"+ dr-b, rule 1: may query mean variance of rr hr about cohorts ward-a for purpose clinical; min_cohort 6, grain 1d, " + limits}},
		{grantRights(grant{Querier: "dr-b", Cohorts: ward, Statistics: ids("count")}, false), []string{"~ dr-b, rule 1: statistics gains count"}},
		{grantRights(grant{Querier: "dr-b", Cohorts: ward, Statistics: ids("mean variance count"), MinCohort: 5, Grain: config.DefaultGrain}, false),
			[]string{"~ dr-b, rule 1: min_cohort 6 becomes 5; grain 1d becomes 5m"}},
		{grantRights(grant{Querier: "dr-b", Patients: ids("p-0001"), Statistics: ids("ecg trend")}, false),
			[]string{"+ dr-b, rule 2: may query ecg trend of rr hr about each of p-0001 for purpose clinical; min_cohort 5, grain 5m, " + limits, "+ dr-b may see the ECG of p-0001"}},
		{revokeRights(grant{Querier: "dr-b", Statistics: ids("trend count")}), []string{"~ dr-b, rule 1: statistics loses count",
			"- dr-b, rule 2: may query ecg trend of rr hr about each of p-0001 for purpose clinical; min_cohort 5, grain 5m, " + limits}},
		{grantRights(grant{Querier: "dr-b", Cohorts: ward, Statistics: ids("mean variance")}, true), []string{"~ dr-b, rule 1: patients gains p-0001 p-0002 p-0003 p-0004 p-0005 p-0006"}},
		{revokeRights(grant{Querier: "dr-b", Cohorts: ward}), []string{"~ dr-b, rule 1: cohorts loses ward-a"}},
	} {
		changes := w.do(step.amendment).Changes
		wantLines(t, changes[:len(changes)-1], step.want...)
	}
	if w.do(revokeRights(grant{Querier: "dr-b"})); len(w.State.Cluster().Rules("dr-b")) != 0 || len(w.State.Cluster().Rules("dr-a")) != 1 {
		t.Errorf("after revoking all of dr-b's rights: %+v", w.State.Cluster().Policy)
	}
}

// right is a querier, purpose, statistic, signal, and cohort, patient or former patient.
type right [5]string

// rightsOf returns the rights that rules grant, each with the budget of the first rule that grants
// it.
func rightsOf(rules ...config.Rule) map[right]int {
	out := map[right]int{}
	for _, r := range slices.Backward(rules) {
		for _, statistic := range r.Statistics {
			for _, signal := range r.Signals {
				for _, subject := range slices.Concat(r.Cohorts, r.Patients, describeFormer(r.Former)) {
					out[right{r.Querier, r.Purpose, statistic, signal, subject}] = r.Budget
				}
			}
		}
	}
	return out
}

// TestGrantAndRevokeChangeExactlyTheirRights compares random sequences with a set of single rights.
func TestGrantAndRevokeChangeExactlyTheirRights(t *testing.T) {
	level.SkipIfQuick(t)
	r := rand.New(rand.NewPCG(3, 4))
	s := fsmtest.New(t, fsmtest.Options{}).State
	c := *fsmtest.ClusterOf(t, fsmtest.Options{})
	now := ledgerTime(s)
	for round := range 400 {
		if round%10 == 0 && len(c.Policy) > 0 { // as if a patient of one rule had been discharged and readmitted
			rule := &c.Policy[r.IntN(len(c.Policy))]
			rule.Former = append(slices.Clip(rule.Former), config.FormerPatient{Patient: pick(r, "p-0001", "p-0002"), Admission: round + 1, Until: now.Add(time.Hour)})
		}
		g := grant{Querier: pick(r, "dr-a", "dr-b"), Purpose: clinical, Statistics: subset(r, ids("mean variance count"), 1), Signals: subset(r, allSignals, 1),
			Cohorts: subset(r, cohortIDs(&c), 1), Patients: subset(r, ids("p-0001 p-0002"), 0)}
		want, revoke := rightsOf(c.Policy...), r.IntN(2) == 0
		a := revokeRights(g)
		if !revoke {
			g.Budget = r.IntN(3)
			a = grantRights(g, false)
		}
		listed := config.Rule(g)
		for _, f := range formerOf(c.Policy) {
			if revoke && slices.Contains(g.Patients, f.Patient) {
				listed.Former = append(listed.Former, f)
			}
		}
		must.OK(t, a.edit(s, &c, now))
		got := rightsOf(c.Policy...)
		for x := range rightsOf(listed) {
			switch {
			case revoke:
				delete(want, x)
			case g.Budget != 0:
				want[x] = g.Budget
			case want[x] == 0:
				want[x] = max(got[x], 1) // inherited
			}
		}
		if !maps.Equal(got, want) {
			t.Fatalf("%s %+v:\ngot  %v\nwant %v", a.name, g, got, want)
		}
		again := c
		again.Policy = slices.Clone(c.Policy)
		if err := a.edit(s, &again, now); err != nil || len(clusterChanges(&c, &again)) > 0 {
			t.Fatalf("%s %+v again: %q, %v", a.name, g, clusterChanges(&c, &again), err)
		}
	}
}
