package disclosure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// slidingCluster is a cluster whose patches come and go in any epoch.
type slidingCluster struct {
	*cluster
	r      *rand.Rand
	begin  uint64 // epoch
	off    int    // a patch comes off once in so many epochs
	outing bool   // all patients but the first are out, without their patches
	number map[record.Pseudonym]int
	worn   [][]bool // by number, and epoch since begin
}

func newSlidingCluster(t *testing.T, o fsmtest.Options, named string, seed uint64) *slidingCluster {
	t.Helper()
	w := &slidingCluster{cluster: newCluster(t, o), off: 120, r: rand.New(rand.NewPCG(seed, 1)),
		number: map[record.Pseudonym]int{}, worn: make([][]bool, o.Gateways*o.Patients)}
	w.policy(len(w.worn), named)
	w.Cut(oneDay - w.NowMS%oneDay)
	w.begin = w.NowMS / 300_000
	for i := range w.worn {
		w.number[record.PseudonymOf(w.Cluster.Name, fmt.Sprintf("p-%04d", i+1))] = i
	}
	w.Worn = func(p record.Pseudonym, e uint64) bool { return e >= w.begin && w.worn[w.number[p]][e-w.begin] }
	return w
}

// record lets some hours pass. A patch comes off about twice a day, for two hours on average.
func (w *slidingCluster) record(hours int) {
	var all []*record.Sample
	var by []string
	for range hours * hour {
		for i, own := range w.worn {
			on := len(own) == 0 || own[len(own)-1]
			w.worn[i] = append(own, on && w.r.IntN(w.off) > 0 || !on && w.r.IntN(24) == 0)
			if w.outing {
				w.worn[i][len(own)] = i == 0
			}
		}
		e := w.begin + uint64(len(w.worn[0])) - 1
		for _, g := range w.Gateways {
			if own := slices.DeleteFunc(w.Own(g), func(p record.Pseudonym) bool { return !w.Worn(p, e) }); len(own) > 0 && w.State.Proofs() {
				by, all = append(by, g), append(all, w.SampleOf(g, e, own...))
			}
		}
	}
	if w.Cut(uint64(hours) * 3600_000); all != nil {
		w.Batch(by, all...)
	}
	w.Cut(10)
}

// put runs a query about some hours before now, which all gateways answer.
func (w *slidingCluster) put(x *outcomes, by string, from, to int, spec stat.Spec) *fsm.Query {
	w.T.Helper()
	return w.count(x, by, w.want(from, to, spec), w.Gateways...)
}

// isolated counts the patients whom the differencing adversary finds in some sums, if it knows the
// first patients by name.
func (w *slidingCluster) isolated(sums []Sum, named int) int {
	var shifted []Sum
	for _, s := range sums {
		out := Sum{}
		for p, spans := range s {
			for _, x := range spans {
				out.Add(patient(w.number[p]), Span{max(x.From, w.begin) - w.begin, max(x.To, w.begin) - w.begin})
			}
		}
		shifted = append(shifted, out)
	}
	knows := func(p record.Pseudonym) uint64 {
		if int(p[1]) < named {
			return record.Always
		}
		return 0
	}
	return len(isolatedSets(columns(newWearTimes(w.worn), shifted, knows), len(shifted), k))
}

// TestEveryHourForThreeDays has a treating doctor and a cohort-only querier send what a newcomer tries
// first, and then query the last 24 hours every hour. The verifier restarts in between, and for one
// hour only one patient records.
func TestEveryHourForThreeDays(t *testing.T) {
	if testing.Short() {
		t.Skip("audits three days of queries")
	}
	for _, o := range []fsmtest.Options{{Gateways: 3, Patients: 3}, {Gateways: 5, Patients: 1}} {
		size := o.Gateways * o.Patients
		inBothModes(t, fmt.Sprint(size, " patients"), func(t *testing.T, proofs bool) {
			o.Proofs = proofs
			w := newSlidingCluster(t, o, patientList(size), 1)
			var cohortOnly, treating outcomes
			both := func(from, to int, spec stat.Spec) {
				w.put(&treating, doctor, from, to, spec)
				w.put(&cohortOnly, colleague, from, to, spec)
			}
			w.record(26)
			both(2, 0, variance())
			both(8, 0, variance())
			both(24, 0, profile(1<<24-1))
			for h := 3; h > 0; h-- {
				both(h, h-1, mean())
			}
			for h := range 72 {
				if both(24, 0, variance()); h == 30 {
					w.planner = NewPlanner(w.Index)
				}
				w.outing = h == 40
				w.record(1)
			}
			isolated, unguarded := w.isolated(cohortOnly.released, 0), w.isolated(cohortOnly.untrimmed, 0)
			t.Logf("treating doctor: %v", &treating)
			t.Logf("cohort only: %v; %d second attempts; %d patients isolated, %d without the rule", &cohortOnly, w.retries, isolated, unguarded)
			treating.wantWhole(t)
			cohortOnly.wantMostlyAnswered(t)
			if isolated > 0 || unguarded == 0 {
				t.Errorf("%d patients are isolated, %d without the rule", isolated, unguarded)
			}
		})
	}
}

// TestDifferencingWithoutProofs has an adversary query windows of a small ward, each again with one
// edge moved a little, while gateways fail. The first two results may be blind.
func TestDifferencingWithoutProofs(t *testing.T) {
	if testing.Short() {
		t.Skip("audits many pairs of queries")
	}
	for _, protocol := range []int{5, fsm.Version} {
		isolated, unguarded, released := 0, 0, 0
		for seed := range uint64(8) {
			w := newSlidingCluster(t, fsmtest.Options{Gateways: 5, Patients: 1, Protocol: protocol}, "", seed)
			w.off = 24
			w.record(12)
			var x outcomes
			for _, q := range []*record.Query{w.want(12, 9, mean()), w.want(7, 5, mean())} {
				if protocol == fsm.Version {
					w.count(&x, doctor, q, w.Gateways...)
				} else if len(w.recordedBy(q, w.Gateways)) >= k {
					x.released = append(x.released, sumsOf(q, w.releaseBlind(q).IncludedPatients())...)
				}
			}
			w.upgrade()
			var from, to uint64
			for i := range 24 {
				switch {
				case i%3 == 0:
					from = w.r.Uint64N(100)
					to = from + 12 + w.r.Uint64N(24)
				case w.r.IntN(2) == 0:
					from += 1 + w.r.Uint64N(3)
				default:
					to += 1 + w.r.Uint64N(3)
				}
				want := w.want(12, 0, mean())
				want.From, want.To = want.From+300*from, want.From+300*to
				w.count(&x, doctor, want, slices.DeleteFunc(slices.Clone(w.Gateways), func(string) bool { return w.r.IntN(10) == 0 })...)
			}
			isolated, unguarded, released = isolated+w.isolated(x.released, 0), unguarded+w.isolated(x.untrimmed, 0), released+len(x.released)
		}
		t.Logf("begun with rules %d: %d results, %d patients isolated, %d without the rule", protocol, released, isolated, unguarded)
		if isolated > 0 || unguarded == 0 {
			t.Errorf("begun with rules %d: %d patients are isolated, %d without the rule; want none and some", protocol, isolated, unguarded)
		}
	}
}

// TestNewcomersAreHidden checks that a doctor who loses individual-level results, because the ward
// gains patients whom the doctor may not name, cannot isolate the newcomers by subtracting the
// other patients' data.
func TestNewcomersAreHidden(t *testing.T) {
	level.SkipIfQuick(t)
	inBothModes(t, "", func(t *testing.T, proofs bool) {
		w := newSlidingCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 3}, "", 2)
		w.policy(6, patientList(6))
		w.record(26)
		var x outcomes
		if q := w.put(&x, doctor, 24, 0, variance()); q == nil || !q.Individual {
			t.Fatalf("her own six patients: %v, want an individual-level result", &x)
		}
		w.policy(7, patientList(6))
		w.record(1)
		if _, err := w.ask(doctor, w.want(24, 0, variance()), w.Gateways...); ruleOf(err) != "P3" {
			t.Errorf("one newcomer: got %v, want refusal P3", err)
		}
		w.policy(9, patientList(6))
		for range 24 {
			w.record(1)
			w.put(&x, doctor, 24, 0, variance())
		}
		must.Equal(t, x.refused, 0)
		must.Equal(t, w.isolated(x.released, 6), 0)
		if w.isolated(x.untrimmed, 6) == 0 {
			t.Errorf("test is too weak: no newcomer is isolated even without disclosure control; %v", &x)
		}
	})
}

// ruleOf returns the policy rule that an error names, or "".
func ruleOf(err error) string {
	if r, ok := fsm.AsRefusal(err); ok {
		return r.Rule
	}
	return ""
}
