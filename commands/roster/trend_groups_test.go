package roster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/querier"
	"statnet/stat"
	"statnet/test/level"
	"statnet/test/must"
)

// TestTrendGroupsFollowThePolicy makes random admissions, moves, discharges, grants and revocations. The ledger
// is the judge: it must accept each group's query, and refuse that of any patient or ECG that the groups lack.
func TestTrendGroupsFollowThePolicy(t *testing.T) {
	level.SkipIfQuick(t)
	for seed := range level.Seeds(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			w := newPolicyLedger(t, "querier: dr-a, statistics: [mean, course, ecg], cohorts: [ward-a], patients: ["+sixPatients+"]")
			applied, mostGroups := 0, 0
			for range 40 {
				if out, err := w.try(randomAmendment(random, w.State.Cluster()), true); err == nil && !out.Unchanged {
					applied++
				}
				w.Cut(15 * 60_000) // so that the window reaches into a new stay
				groups := querier.DividePatients(w.State.Cluster(), "dr-a", true)
				w.checkTrendGroups(groups)
				mostGroups = max(mostGroups, len(groups))
			}
			if applied < 10 || mostGroups < 2 {
				t.Errorf("%d changes made at most %d groups, which tests too little", applied, mostGroups)
			}
		})
	}
}

func randomAmendment(random *rand.Rand, c *config.Cluster) amendment {
	patient := fmt.Sprintf("p-%04d", 1+random.IntN(8))
	gateway := c.Gateways[random.IntN(len(c.Gateways))].ID
	right := grant{Querier: "dr-a", Patients: []string{patient}, Statistics: [][]string{nil, {"course"}, {"ecg"}, {"ecg"}}[random.IntN(4)]}
	_, present := c.GatewayOf(patient)
	if !present {
		return admitPatient(patient, gateway, []string{"ward-a"}, []string{"dr-a"}[:random.IntN(2)])
	}
	return []amendment{movePatient(patient, gateway), dischargePatient(patient, 24*time.Hour),
		grantRights(right, false), grantRights(right, false), revokeRights(right), revokeRights(right)}[random.IntN(6)]
}

func (w policyLedger) checkTrendGroups(groups []querier.TrendGroup) {
	w.t.Helper()
	var all, withECG []string
	for _, g := range groups {
		must.OK(w.t, w.authoriseTrend(g.Spec.ECG, g.Patients...))
		all = append(all, g.Patients...)
		if g.Spec.ECG {
			withECG = append(withECG, g.Patients...)
		}
	}
	for ecg, got := range map[bool][]string{false: all, true: withECG} {
		isRefused := func(patient string) bool { return w.authoriseTrend(ecg, patient) != nil }
		want := slices.DeleteFunc(patientIDs(w.State.Cluster()), isRefused)
		must.Equal(w.t, fmt.Sprint(slices.Sorted(slices.Values(got))), fmt.Sprint(slices.Sorted(slices.Values(want))))
	}
}

// authoriseTrend returns an error unless the ledger lets dr-a query the present stays of the patients.
func (w policyLedger) authoriseTrend(ecg bool, patients ...string) error {
	q := w.ByName(w.queryOver(24), patients...)
	q.Statistic, q.Params = string(stat.Trend), stat.Spec{Statistic: stat.Trend, Signal: stat.RR, ECG: ecg}.Params()
	w.State.SetSubject("querier/dr-a", q)
	for _, p := range q.Pseudonyms {
		if stays := q.StaysOf(p); len(stays) > 0 && stays[len(stays)-1].Access == record.NoRight {
			return errors.New("the right is to an earlier admission only")
		}
	}
	_, err := w.State.Authorise("querier/dr-a", q)
	return err
}
