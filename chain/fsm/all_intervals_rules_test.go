package fsm_test

import (
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

var grantsRMSSD = fsmtest.Options{Statistics: "variance, rmssd"}

// refusesOnlyAll checks that the verifiers refuse a variance with all=1, and register it without.
func refusesOnlyAll(t *testing.T, l *fsmtest.Ledger, q *record.Query, rule, why string) {
	t.Helper()
	_, err := l.State.Authorise("querier/dr-a", varianceOf(q, true))
	refusal, ok := fsm.AsRefusal(err)
	must.Equal(t, ok, true)
	must.Contains(t, refusal.Text, why)
	refused(t, l, "querier/dr-a", q, fsm.PolicyRule, rule)
	l.Ask(varianceOf(q, false))
}

func TestAWindowBeforeTheNewKeysHasNoNewSums(t *testing.T) {
	l := fsmtest.Keyed(t, grantsRMSSD)
	defer l.State.CountAllFrom(0) // as a replay has it
	from := l.QueryRecord().From
	l.State.CountAllFrom(from + record.WindowGrain)
	refusesOnlyAll(t, l, l.QueryRecord(), "P9", "begins before 2026-11-18T10:15:00Z")
	refusesOnlyAll(t, l, l.ByName(l.QueryRecord(), "p-0001"), "P9", "begins before")
	l.State.CountAllFrom(from)
	l.Ask(varianceOf(l.QueryRecord(), true))
}

func TestOlderProofKeysGiveNoNewSums(t *testing.T) {
	for _, system := range []string{record.ProofGroth16, record.ProofRhythm} {
		cluster := fsmtest.ClusterOf(t, fsmtest.Options{Statistics: grantsRMSSD.Statistics, Proofs: true})
		cluster.Proofs.System = system
		l := fsmtest.NewCluster(t, cluster)
		l.Keygen()
		refusesOnlyAll(t, l, l.QueryRecord(), "P9", "statnet ceremony run")
	}
}

func TestAllIntervalsCoverAtMost35Days(t *testing.T) {
	l := fsmtest.Keyed(t, grantsRMSSD)
	ofHours := func(n uint64) *record.Query {
		q := l.QueryRecord()
		q.To = q.To / 3600 * 3600
		q.From = q.To - n*3600
		return q
	}
	l.Ask(varianceOf(ofHours(35*24), true))
	longer := ofHours(35 * 24)
	longer.To += record.WindowGrain
	refusesOnlyAll(t, l, longer, "P0", "longer than 35 days")
}

func TestTheUpgradeWidensNoAuditedGrant(t *testing.T) {
	level.SkipIfQuick(t)
	const cohort = "cohorts: [ward-a], "
	for name, tt := range map[string]struct {
		rules   []string
		named   bool
		allowed bool
	}{
		"variance alone":         {rules: []string{cohort + "statistics: [variance]"}},
		"with rmssd":             {rules: []string{cohort + "statistics: [variance, rmssd]"}, allowed: true},
		"with a summary":         {rules: []string{cohort + "statistics: [variance, summary]"}},
		"rmssd in another rule":  {rules: []string{cohort + "statistics: [variance]", cohort + "statistics: [rmssd]"}},
		"by name":                {rules: []string{"statistics: [variance], patients: [p-0001]"}, named: true, allowed: true},
		"individual-level":       {rules: []string{cohort + "statistics: [variance], patients: [" + allSix + "]"}, allowed: true},
		"all but one by name":    {rules: []string{cohort + "statistics: [variance], patients: [" + firstFive + "]"}},
		"by name only for rmssd": {rules: []string{cohort + "statistics: [variance]", "statistics: [rmssd], patients: [" + allSix + "]"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := fsmtest.Keyed(t, fsmtest.Options{})
			grantByName(l, allSix, "", tt.rules...)
			q := lastHours(l)
			if tt.named {
				q = l.ByName(q, "p-0001")
			}
			if !tt.allowed {
				refusesOnlyAll(t, l, q, "P1", "does not also grant rmssd")
				return
			}
			l.Ask(varianceOf(q, true))
		})
	}
}

// Gateways and servers also apply their own cluster.yaml, which has no protocol version.
func TestANodesOwnPolicyDecidesOnAllIntervals(t *testing.T) {
	l := fsmtest.Keyed(t, grantsRMSSD)
	q := l.Query(l.Ask(varianceOf(l.QueryRecord(), true)))
	_, err := q.PlanFor(l.Cluster)
	must.OK(t, err)
	stricter := fsmtest.ClusterOf(t, fsmtest.Options{Statistics: "variance"})
	_, err = q.PlanFor(stricter)
	refusal, ok := fsm.AsRefusal(err)
	must.Equal(t, ok, true)
	must.Equal(t, refusal.Rule, "P1")

	stricter.Policy[0].Patients = []string{"p-0001", "p-0002", "p-0003", "p-0004", "p-0005", "p-0006"}
	_, err = q.PlanFor(stricter)
	must.OK(t, err)
}

func TestAllIntervalsChangeNeitherCostNorRepeats(t *testing.T) {
	for _, first := range []bool{true, false} {
		l := fsmtest.Keyed(t, fsmtest.Options{})
		grantByName(l, allSix, "", "cohorts: [ward-a], statistics: [variance, rmssd], max_repeats: 1")
		with, err := l.State.Authorise("querier/dr-a", varianceOf(lastHours(l), true))
		must.OK(t, err)
		without, err := l.State.Authorise("querier/dr-a", varianceOf(lastHours(l), false))
		must.OK(t, err)
		must.Equal(t, with, without)

		l.Run(varianceOf(lastHours(l), first))
		must.Equal(t, len(l.State.ReleasedQueries(0)), 1)
		refused(t, l, "querier/dr-a", varianceOf(lastHours(l), !first), fsm.PolicyRule, "P6")
	}
}

func TestOnlyTheSpreadOfIntervalsHasAllIntervals(t *testing.T) {
	l := fsmtest.Keyed(t, grantsRMSSD)
	q := varianceOf(l.QueryRecord(), true)
	q.Statistic = string(stat.RMSSD)
	refused(t, l, "querier/dr-a", q, fsm.Malformed, "")
}
