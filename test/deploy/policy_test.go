package deploy

import (
	"crypto/ed25519"
	"slices"
	"strings"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
	"statnet/test/testkit"
)

const doctor = "querier/dr-a"

// exampleWard returns a ledger of deploy/ward.yaml with a collective key. The added gateways
// have no patients yet.
func exampleWard(t *testing.T, added ...string) *fsmtest.Ledger {
	t.Helper()
	t.Chdir(root)
	ward, err := config.ReadWard("deploy/ward.yaml")
	must.OK(t, err)
	for _, id := range added {
		ward.Gateways = append(ward.Gateways, config.WardGateway{ID: id, Server: "s1"})
	}
	cluster := ward.Cluster(func(path, kind string) config.Hex {
		switch kind {
		case "record_key":
			return config.Hex(fsmtest.Signer(path).Public())
		case "cosign_key":
			return config.Hex(fsmtest.CosignKey(path).Public().(ed25519.PublicKey))
		}
		instance := fsmtest.Digest(path)
		return instance[:16]
	})
	cluster.Roots = []config.Hex{cluster.Params} // any 32 bytes: no certificate is checked here
	l := fsmtest.NewCluster(t, cluster)
	l.Keygen()
	return l
}

// manualWard returns the example ward after it has adopted the policy document of the manual.
func manualWard(t *testing.T) *fsmtest.Ledger {
	t.Helper()
	l := exampleWard(t, "gw-4")
	_, section, _ := strings.Cut(string(testkit.Read(t, "docs/reference/policy.md")), "\n## An example\n")
	_, document, _ := strings.Cut(section, "```yaml\n")
	document, _, found := strings.Cut(document, "```")
	if !found {
		t.Fatal(`docs/reference/policy.md has no YAML block under "An example"`)
	}
	l.Must("operator/op-1", l.Policy(document))
	l.Cut(20)
	return l
}

// cohortQuery returns dr-a's query about the cohort "all" over [from, to), in Unix seconds.
func cohortQuery(t *testing.T, l *fsmtest.Ledger, spec stat.Spec, from, to uint64) *record.Query {
	t.Helper()
	if spec.Statistic == stat.Profile {
		cells, err := stat.Cells(int64(from), int64(to))
		must.OK(t, err)
		spec.Cells = 1<<len(cells) - 1
	}
	q := l.QueryOf("all")
	q.Statistic, q.Params, q.From, q.To, q.PolicyLeaf = string(spec.Statistic), spec.Params(), from, to, l.State.Policy().Leaf
	q.CohortHash = record.CohortDigest(l.State.PatientsOf(q))
	return q
}

const hour = uint64(time.Hour / time.Second)

// lastHour returns the end of the last whole hour by the ledger's clock.
func lastHour(l *fsmtest.Ledger) uint64 { return l.NowMS / 1000 / hour * hour }

// TestExamplePoliciesNameTheDoctorsPatients checks that every cohort query that the examples allow
// dr-a is individual-level, so that disclosure control neither trims nor refuses it.
func TestExamplePoliciesNameTheDoctorsPatients(t *testing.T) {
	for name, ward := range map[string]func(*testing.T) *fsmtest.Ledger{
		"ward.yaml": func(t *testing.T) *fsmtest.Ledger { return exampleWard(t) },
		"manual":    manualWard,
	} {
		t.Run(name, func(t *testing.T) {
			l := ward(t)
			rule := l.State.Cluster().Rules("dr-a")[0]
			if !slices.Contains(rule.Statistics, string(stat.Variance)) || !slices.Contains(rule.Statistics, string(stat.Trend)) {
				t.Fatalf("dr-a may ask for %v, want variance and the dashboard's trend among them", rule.Statistics)
			}
			for _, statistic := range rule.Statistics {
				if statistic == string(stat.Trend) {
					continue // it is about named patients
				}
				for _, signal := range rule.Signals {
					spec := stat.Spec{Statistic: stat.Statistic(statistic), Signal: stat.Signal(signal)}
					if spec.Signal != stat.RR && (spec.Statistic == stat.Arrhythmia || spec.Statistic == stat.Profile) {
						continue // these are defined on RR only
					}
					plan, err := l.State.Authorise(doctor, cohortQuery(t, l, spec, lastHour(l)-24*hour, lastHour(l)))
					if err != nil || !plan.Individual {
						t.Errorf("%s of %s over 24h: individual-level %t, error %v; want true and none", statistic, signal, plan.Individual, err)
					}
				}
			}
		})
	}
}

// TestDefaultLimitsAllowADoctorsDay runs a doctor's usual queries every hour for a day, and twice
// in the first hour. The default grain, max_repeats and budget must allow all of them.
func TestDefaultLimitsAllowADoctorsDay(t *testing.T) {
	if testing.Short() {
		t.Skip("plans the queries of a whole day")
	}
	l := exampleWard(t)
	var plan fsm.Plan
	spent := 0
	ask := func(statistic stat.Statistic, from, to uint64) {
		t.Helper()
		q := cohortQuery(t, l, stat.Spec{Statistic: statistic, Signal: stat.RR}, from, to)
		var err error
		if plan, err = l.State.Authorise(doctor, q); err != nil || !plan.Individual {
			t.Fatalf("%s over %d s: individual-level %t, error %v; want true and none", statistic, to-from, plan.Individual, err)
		}
		spent += plan.Cost
		l.Run(q)
	}
	for round := range 25 {
		if round > 1 {
			l.Cut(hour * 1000)
		}
		now, whole := l.NowMS/1000/record.WindowGrain*record.WindowGrain, lastHour(l)
		ask(stat.Mean, now-2*hour, now)
		ask(stat.Mean, now-8*hour, now)
		ask(stat.Profile, whole-24*hour, whole)
		for i := range uint64(3) {
			ask(stat.Series, whole-(i+1)*hour, whole-i*hour)
		}
		ask(stat.Variance, now-24*hour, now)
	}
	if spent > plan.Budget {
		t.Errorf("the day costs each patient %d queries, the budget is %d", spent, plan.Budget)
	}
}
