package fsm_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// wards is a policy document with two overlapping cohorts: they differ in
// patients p-0001 and p-0004.
const wards = `version: 1
cohorts:
  - {id: ward-a, patients: [p-0001, p-0002, p-0003]}
  - {id: ward-b, patients: [p-0002, p-0003, p-0004]}
  - {id: all, patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006]}
policy:
  - {querier: dr-a, statistics: [mean, variance], signals: [rr], cohorts: [ward-a, ward-b, all], min_cohort: 3, purpose: clinical, grain: 15m, max_repeats: 2, budget: 7}
`

// underWards returns a query about ward-a under the newest POLICY. from and to are seconds before
// the last full quarter of an hour.
func underWards(l *fsmtest.Ledger, from, to uint64) *record.Query {
	q := l.QueryRecord()
	now := q.To / 900 * 900
	q.PolicyLeaf, q.From, q.To = l.State.Policy().Leaf, now-from, now-to
	q.CohortHash = record.CohortDigest(l.State.PatientsOf(q))
	return q
}

func TestPolicyRefusals(t *testing.T) {
	l := newLedger(t)
	now := uint64(l.State.LedgerTime() / 1000)
	body := func(edit func(*record.PolicyBody)) record.PolicyBody {
		b := record.PolicyBody{Seq: 1, Document: []byte(wards), From: now}
		edit(&b)
		return b
	}
	for _, tt := range []struct {
		name string
		body record.PolicyBody
		by   []string
		code fsm.Code
	}{
		{"a sequence number left out", body(func(b *record.PolicyBody) { b.Seq = 2 }), nil, fsm.Stale},
		{"one officer of two", body(func(*record.PolicyBody) {}), []string{"officer/dpo-1"}, fsm.WrongRole},
		{"an operator in an officer's place", body(func(*record.PolicyBody) {}), []string{"officer/dpo-1", "operator/op-1"}, fsm.UnknownSigner},
		{"begins later", body(func(b *record.PolicyBody) { b.From++ }), nil, fsm.Stale},
		{"has ended", body(func(b *record.PolicyBody) { b.From, b.To = now-2, now }), nil, fsm.Late},
		{"ends before it begins", body(func(b *record.PolicyBody) { b.To = now }), nil, fsm.Malformed},
		{"not YAML", body(func(b *record.PolicyBody) { b.Document = []byte("{") }), nil, fsm.Malformed},
		{"an unknown key", body(func(b *record.PolicyBody) { b.Document = []byte("version: 1\nfoo: 1\n") }), nil, fsm.Malformed},
		{"a patient of nobody", body(func(b *record.PolicyBody) { b.Document = []byte(strings.Replace(wards, "p-0004", "p-9999", 1)) }), nil, fsm.Malformed},
		{"a grain between epochs", body(func(b *record.PolicyBody) { b.Document = []byte(strings.Replace(wards, "15m", "7m", 1)) }), nil, fsm.Malformed},
		{"research about few", body(func(b *record.PolicyBody) { b.Document = []byte(strings.Replace(wards, "clinical", "research", 1)) }), nil, fsm.Malformed},
		{"a gateway of another cluster", body(func(b *record.PolicyBody) {
			b.Document = []byte(wards + "gateways:\n  - {id: gw-9, server: s1, patients: [p-0009]}\n")
		}), nil, fsm.Malformed},
	} {
		t.Run(tt.name, func(t *testing.T) {
			refused(t, l, "operator/op-1", l.PolicyOf(tt.body, tt.by...), tt.code, "")
		})
	}
	refused(t, l, "verifier/v1", l.Policy(wards), fsm.WrongRole, "")
}

// TestPolicyReplaces checks that new queries follow the newest POLICY and open ones keep theirs.
func TestPolicyReplaces(t *testing.T) {
	l := newLedger(t)
	before := l.Ask(l.QueryRecord()) // ward-a of cluster.yaml: six patients
	leaf := l.Must("operator/op-1", l.Policy(wards))
	if got := l.State.Policy(); got.Leaf != leaf || got.Seq != 1 {
		t.Errorf("Policy = %+v, want leaf %d", got, leaf)
	}
	refused(t, l, "querier/dr-a", l.QueryRecord(), fsm.Stale, "") // names leaf 0
	if plan, err := l.Query(before).PlanFor(l.Cluster); err != nil || len(plan.Patients) != 6 {
		t.Errorf("Plan of the running query = %d patients, %v; want 6", len(plan.Patients), err)
	}

	l.Cut(2 * 3600_000)
	got := l.Query(l.Ask(underWards(l, 3600, 0)))
	plan, err := got.PlanFor(l.Cluster)
	must.OK(t, err)
	must.Equal(t, len(got.Patients), 3)
	must.Equal(t, plan.Budget, 7)
	must.Equal(t, got.Basis, []uint64{leaf})
	to := uint64(l.State.LedgerTime()/1000) + 1
	l.Must("operator/op-1", l.PolicyOf(record.PolicyBody{Seq: 2, Document: []byte(wards), From: to - 1, To: to}))
	l.Cut(1000)
	refused(t, l, "querier/dr-a", underWards(l, 3600, 0), fsm.PolicyRule, "P1")
}

// TestWardAsItWas checks that a cohort query covers the members during its window, despite later
// policies. The first members of a new cohort count for all earlier times.
func TestWardAsItWas(t *testing.T) {
	l := newLedger(t)
	change := func(wards string) uint64 {
		t.Helper()
		l.Cut(3600_000)
		l.Must("operator/op-1", l.Policy("version: 1\ncohorts: ["+wards+"]\npolicy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 1, purpose: clinical}]\n"))
		return uint64(l.State.LedgerTime() / 1000)
	}
	first := change("{id: ward-a, patients: [p-0001, p-0002]}")
	second := change("{id: ward-a, patients: [p-0002, p-0003]}, {id: new, patients: [p-0004]}")
	third := change("{id: ward-a, patients: [p-0001, p-0003]}, {id: new, patients: [p-0004, p-0005]}")
	l.Cut(3600_000)
	name := func(i int) record.Pseudonym { return record.PseudonymOf(l.Cluster.Name, fmt.Sprintf("p-%04d", i)) }
	for _, tt := range []struct {
		cohort   string
		from, to uint64
		want     map[int][]record.Span // by patient
		policies int                   // earlier ones on which that rests
	}{
		{"ward-a", third, third + 900, map[int][]record.Span{1: {{From: third, To: third + 900}}, 3: {{From: third, To: third + 900}}}, 0},
		{"ward-a", second - 900, third + 900, map[int][]record.Span{
			1: {{From: second - 900, To: second}, {From: third, To: third + 900}}, 2: {{From: second - 900, To: third}}, 3: {{From: second, To: third + 900}}}, 2},
		{"ward-a", first, second, map[int][]record.Span{1: {{From: first, To: second}}, 2: {{From: first, To: second}}}, 2},
		{"new", first - 900, third + 900, map[int][]record.Span{4: {{From: first - 900, To: third + 900}}, 5: {{From: third, To: third + 900}}}, 2},
	} {
		got := map[record.Pseudonym][]record.Span{}
		for _, x := range l.State.Memberships(tt.cohort, record.Span{From: tt.from, To: tt.to}) {
			got[x.Patient] = append(got[x.Patient], record.Span{From: x.From, To: x.To})
		}
		want := map[record.Pseudonym][]record.Span{}
		for i, spans := range tt.want {
			want[name(i)] = spans
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s from %d to %d: %v, want %v", tt.cohort, tt.from, tt.to, got, want)
		}
		if tt.cohort == "new" {
			continue
		}
		q := l.QueryRecord()
		q.PolicyLeaf, q.From, q.To = l.State.Policy().Leaf, tt.from/300*300, tt.to/300*300
		id, _ := l.Run(q)
		key, _ := l.State.Key(1)
		if got := l.Query(id); len(got.Patients) != len(want) || len(got.Policies) != tt.policies {
			t.Errorf("a query is about %d patients by %d earlier policies, want %d by %d", len(got.Patients), len(got.Policies), len(want), tt.policies)
		}
		again, err := receipt(l.Cluster, l.Leaves, l.Query(id), key)
		must.OK(t, err)
		if q, ok := again.Query(id); !ok || !slices.Equal(q.IncludedPatients(), l.Query(id).IncludedPatients()) {
			t.Error("its receipt is about others")
		}
	}
}

// TestHistoryRules checks the limits on grain and repetition from both sides.
func TestHistoryRules(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Policy(wards))
	l.Cut(2 * 3600_000)
	refused(t, l, "querier/dr-a", underWards(l, 900, 300), fsm.PolicyRule, "P4")
	refused(t, l, "querier/dr-a", underWards(l, 1200, 0), fsm.PolicyRule, "P4")
	l.Run(underWards(l, 1800, 900))
	l.Run(underWards(l, 900, 0))
	l.Run(underWards(l, 1800, 900))
	refused(t, l, "querier/dr-a", underWards(l, 1800, 900), fsm.PolicyRule, "P6")
	l.Run(fsmtest.Asking(underWards(l, 1800, 900), stat.Variance, 0))
}

// TestNothingOpenedDoesNotCount checks that a query that ended without a TALLY does not count as a
// repetition.
func TestNothingOpenedDoesNotCount(t *testing.T) {
	l := newLedger(t)
	l.Must("operator/op-1", l.Policy(strings.Replace(wards, "max_repeats: 2", "max_repeats: 1", 1)))
	id := l.Ask(underWards(l, 900, 0))
	refused(t, l, "querier/dr-a", underWards(l, 900, 0), fsm.PolicyRule, "P6") // it may yet be opened
	l.Finish(id)
	l.Ask(underWards(l, 900, 0))
}

// TestPlanFor checks that the stricter limit of the node's cluster.yaml and the ledger applies, and
// that the part size is the ledger's.
func TestPlanFor(t *testing.T) {
	l := newLedger(t)
	q := l.Query(l.Ask(l.QueryRecord()))
	ledger, err := q.PlanFor(l.Cluster)
	must.OK(t, err)
	must.Equal(t, ledger.Minimum, 3)
	must.Equal(t, ledger.Budget, config.DefaultBudget)
	must.Equal(t, ledger.MaxRepeats, 300)
	proofs := fsmtest.ClusterOf(t, fsmtest.Options{Proofs: true})
	for _, tt := range []struct {
		name string
		own  func(c *config.Cluster)
		want fsm.Plan // the limits
		err  string
	}{
		{"the same", func(*config.Cluster) {}, fsm.Plan{Minimum: 3, Apart: 3, MaxRepeats: 300, Budget: 1000}, ""},
		{"all stricter", func(c *config.Cluster) { c.Policy[0].MinCohort, c.Policy[0].MaxRepeats, c.Policy[0].Budget = 5, 2, 7 },
			fsm.Plan{Minimum: 5, Apart: 5, MaxRepeats: 2, Budget: 7}, ""},
		{"all wider", func(c *config.Cluster) {
			c.Policy[0].MinCohort, c.Policy[0].MaxRepeats, c.Policy[0].Budget = 1, 999, 9999
		},
			fsm.Plan{Minimum: 3, Apart: 3, MaxRepeats: 300, Budget: 1000}, ""},
		{"smaller parts", func(c *config.Cluster) { c.Proofs = proofs.Proofs }, fsm.Plan{Minimum: 3, Apart: 3, MaxRepeats: 300, Budget: 1000}, ""},
		{"forbidden", func(c *config.Cluster) { c.Policy = nil }, fsm.Plan{}, "may ask nothing"},
		{"a cohort too small for it", func(c *config.Cluster) { c.Policy[0].MinCohort = 7 }, fsm.Plan{}, "policy requires 7"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			own := *l.Cluster
			own.Policy = slices.Clone(own.Policy)
			tt.own(&own)
			got, err := q.PlanFor(&own)
			if (err == nil) != (tt.err == "") || err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Fatalf("PlanFor = %v, want %q", err, tt.err)
			}
			if limits := (fsm.Plan{Minimum: got.Minimum, Apart: got.Apart, MaxRepeats: got.MaxRepeats, Budget: got.Budget}); !reflect.DeepEqual(limits, tt.want) {
				t.Errorf("limits = %+v, want %+v", limits, tt.want)
			}
			if err == nil && got.PartSize != ledger.PartSize {
				t.Errorf("parts of %d patients, want the ledger's %d", got.PartSize, ledger.PartSize)
			}
		})
	}
	l.Must("operator/op-1", l.Policy(wards)) // replaces the policy of every cluster.yaml
	own := *l.Cluster
	own.Policy = nil
	if got, err := l.Query(l.Ask(underWards(l, 3600, 0))).PlanFor(&own); err != nil || got.Budget != 7 {
		t.Errorf("under a POLICY: budget %d, %v; want 7 of the POLICY", got.Budget, err)
	}
}

// TestResearch checks that a research query needs at least ten patients, also in differences,
// whatever the policy rule says.
func TestResearch(t *testing.T) {
	l := fsmtest.Keyed(t, fsmtest.Options{Patients: 4})
	q := l.QueryRecord()
	q.Purpose = "research"
	c := *l.Cluster
	c.Policy = slices.Clone(c.Policy)
	c.Policy[0].Purpose = "research"
	if p, err := fsm.Allowed(&c, "querier/dr-a", q); err != nil || p.Minimum != 10 || p.Apart != 10 {
		t.Errorf("plan = %+v, %v; want 10 patients at least", p, err)
	}
}
