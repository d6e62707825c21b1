package disclosure

import (
	"fmt"
	"slices"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// TestTwoAnswersGiveNobodyAway runs pairs of queries about six patients whose difference would
// isolate one or two. These patients must be suppressed, or the second query refused.
func TestTwoAnswersGiveNobodyAway(t *testing.T) {
	const gw1, gw2, gw3 = "gateway/gw-1", "gateway/gw-2", "gateway/gw-3"
	all := []string{gw1, gw2, gw3}
	same := func(hours ...int) [][]int { return [][]int{hours, hours, hours, hours, hours, hours} }
	one := func(others, hers []int) [][]int { return [][]int{others, others, others, hers, others, others} }
	type asked struct {
		from, to int
		spec     stat.Spec
		gateways []string
		lacks    int    // epochs
		rule     string // that refuses it
	}
	for _, tt := range []struct {
		name        string
		worn        [][]int
		first, then asked
	}{
		{"an hour of one patient more", one([]int{3, 2}, []int{3, 2, 1}), asked{3, 1, mean(), all, 0, ""}, asked{3, 0, mean(), all, 1, ""}},
		{"of a newcomer", one([]int{3, 2}, []int{1}), asked{3, 1, mean(), all, 0, ""}, asked{3, 0, mean(), all, 1, ""}},
		{"of one patient less", one([]int{3, 2}, []int{3, 2, 1}), asked{3, 0, mean(), all, 0, ""}, asked{3, 1, mean(), all, 4, ""}},
		{"a profile, then a longer total", one([]int{3, 2}, []int{3, 2, 1}), asked{3, 1, profile(0b11), all, 0, ""}, asked{3, 0, mean(), all, 1, ""}},
		{"over a closed cell", one([]int{4, 3, 1}, []int{4, 3, 2, 1}), asked{4, 0, profile(0b1111), all, 0, ""}, asked{4, 1, mean(), all, 1, ""}},
		{"everybody an hour more", same(3, 2, 1), asked{3, 1, mean(), all, 0, ""}, asked{3, 0, mean(), all, 0, ""}},
		{"an hour on", same(4, 3, 2, 1), asked{4, 1, mean(), all, 0, ""}, asked{3, 0, mean(), all, 0, ""}},
		{"the same again", same(2, 1), asked{2, 0, mean(), all, 0, ""}, asked{2, 0, mean(), all, 0, ""}},
		{"a gateway is away", same(2, 1), asked{2, 0, mean(), all, 0, ""}, asked{2, 0, mean(), all[:2], 6, ""}}, // three are left, and three were released before
		{"a gateway is back", same(2, 1), asked{2, 0, mean(), all[:2], 0, ""}, asked{2, 0, mean(), all, 4, ""}},
		{"two patients recorded", [][]int{{1}, {1}}, asked{2, 0, mean(), all, 0, "P3"}, asked{1, 0, mean(), all, 0, "P3"}},
	} {
		inBothModes(t, tt.name, func(t *testing.T, proofs bool) {
			c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 2})
			c.wear(tt.worn...)
			for i, x := range []asked{tt.first, tt.then} {
				q, err := c.ask([]string{doctor, colleague}[i], c.want(x.from, x.to, x.spec), x.gateways...)
				r, refused := fsm.AsRefusal(err)
				switch {
				case x.rule == "P3" && !proofs && err == nil && q.Outcome == record.OutcomeCohortTooSmall: // only the answers show it
				case refused != (x.rule != "") || refused && r.Rule != x.rule:
					t.Errorf("query %d: %v, want refused by %q", i, err, x.rule)
				case !refused && (!q.Outcome.Opened() || c.suppressedEpochs(q) != x.lacks):
					t.Errorf("query %d: %s, lacks %d epochs, want %d", i, q.Outcome, c.suppressedEpochs(q), x.lacks)
				}
			}
		})
	}
}

// TestOnlyThePlan checks that verifiers reject a query whose gaps, squares or cells differ from the
// plan.
func TestOnlyThePlan(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
	c.wear([]int{3, 2}, []int{3, 2}, []int{3, 2}, []int{3, 2, 1}, []int{3, 2}, []int{3, 2})
	_, err := c.ask(doctor, c.want(3, 1, mean()), c.Gateways...)
	must.OK(t, err)
	for _, tt := range []struct {
		name   string
		change func(q *record.Query)
		want   bool
	}{
		{"the plan", func(*record.Query) {}, true},
		{"nobody", func(q *record.Query) { q.Without = nil }, false},
		{"all of her time", func(q *record.Query) { q.Without[0].From = q.From }, false},
		{"somebody else, too", func(q *record.Query) {
			for _, p := range c.State.PatientsOf(q) {
				if p != q.Without[0].Patient {
					q.Without = append(q.Without, record.Gap{Patient: p, From: q.From, To: q.To})
					break
				}
			}
			slices.SortFunc(q.Without, func(a, b record.Gap) int { return slices.Compare(a.Patient[:], b.Patient[:]) })
		}, false},
	} {
		p, err := c.planner.Plan(c.State, doctor, c.want(3, 0, mean()), nil)
		must.OK(t, err)
		must.Equal(t, len(p.Query.Without), 1)
		must.Equal(t, p.Wanted, 13)
		must.Equal(t, p.Left, 12)
		if p.Near == (record.Hash{}) {
			t.Fatal("the plan names no earlier query")
		}
		tt.change(p.Query)
		res, err := c.Post(doctor, p.Query)
		must.OK(t, err)
		if got := c.asPlanned(c.Query(res.Query), nil); got != tt.want {
			t.Errorf("without %s: as planned %t, want %t", tt.name, got, tt.want)
		}
		c.Cut(20)
		c.Finish(res.Query)
	}
	for cells, want := range map[uint32]string{0b111: "v1 rr closed=1 cells=3", 0b001: "v1 rr closed=1 cells=1"} { // including cells that were not requested
		p, err := c.planner.Plan(c.State, doctor, c.want(3, 0, profile(cells)), nil)
		if err != nil || string(p.Query.Params) != want {
			t.Errorf("a profile over the hour of one patient: %s, %v; want %s: the hour is closed, and with it the totals of the window", p.Query.Params, err, want)
		}
	}
	open := c.want(3, 0, profile(0b111))
	open.CohortHash = record.CohortDigest(c.State.PatientsOf(open))
	res, err := c.Post(doctor, open)
	if err != nil || c.asPlanned(c.Query(res.Query), nil) {
		t.Errorf("with that hour open it is as planned, too, %v", err)
	}
}

// TestWhoMayNameSome checks that a querier who may query most of a ward by name gets no result
// about the few others, and that a cohort-only querier is unaffected.
func TestWhoMayNameSome(t *testing.T) {
	for _, tt := range []struct {
		named string
		rule  string
	}{{"", ""}, {"p-0001, p-0002, p-0003, p-0004", "P3"}, {"p-0001, p-0002, p-0003, p-0004, p-0005, p-0006", ""}} {
		c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
		c.policy(6, tt.named)
		c.wear([]int{1}, []int{1}, []int{1}, []int{1}, []int{1}, []int{1})
		_, err := c.ask(doctor, c.want(1, 0, mean()), c.Gateways...)
		if r, refused := fsm.AsRefusal(err); refused != (tt.rule != "") || refused && r.Rule != tt.rule {
			t.Errorf("who names %q: %v, want refused by %q", tt.named, err, tt.rule)
		}
		if q, err := c.ask(colleague, c.want(1, 0, mean()), c.Gateways...); err != nil || c.suppressedEpochs(q) != 0 {
			t.Errorf("her colleague: %v", err)
		}
	}
}

// TestConcurrentQueries checks that a query is compared with the history as of its own leaf for its
// plan, and with the newest one before it is decrypted.
func TestConcurrentQueries(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, proofs bool) {
		c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 2})
		others, hers := []int{3, 2}, []int{3, 2, 1}
		c.wear(others, others, others, hers, others, others)
		slow, err := c.register(colleague, c.want(3, 1, mean()), nil)
		must.OK(t, err)
		fast, err := c.ask(doctor, c.want(3, 0, mean()), c.Gateways...)
		must.OK(t, err)
		if got := c.answer(slow, nil, c.Gateways...); got.Outcome != record.OutcomeTooClose || got.Near != fast.ID {
			t.Errorf("the slower query ends as %s near %x, want too close to the faster one", got.Outcome, got.Near[:4])
		}
	})
}

// TestIndividualLevelGapsAreThePlan checks that the treating doctor cannot use self-chosen gaps to
// cut a window finer than the policy's grain, even while the policy changes.
func TestIndividualLevelGapsAreThePlan(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2})
	c.policy(6, patientList(6))
	honest, cut := c.want(2, 0, mean()), c.want(2, 0, mean())
	cut.Without = []record.Gap{{Patient: c.State.PatientsOf(cut)[0], From: cut.From, To: cut.From + 300}}
	ids := []record.Hash{c.Ask(honest), c.Ask(cut)}
	for _, when := range []string{"under its policy", "under the next policy"} {
		if honestOK, cutOK := c.asPlanned(c.Query(ids[0]), nil), c.asPlanned(c.Query(ids[1]), nil); !honestOK || cutOK {
			t.Errorf("%s: as planned without gaps %t, with a gap %t; want true, false", when, honestOK, cutOK)
		}
		c.policy(6, patientList(6))
	}
}

// TestADischargedPatientIsNotSuppressed checks that the time of a patient whom no gateway holds any more
// does not make the treating doctor's result look trimmed.
func TestADischargedPatientIsNotSuppressed(t *testing.T) {
	inBothModes(t, "", func(t *testing.T, proofs bool) {
		c := newCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 2})
		c.wear([]int{1}, []int{1}, []int{1}, []int{1}, []int{1}, []int{1})
		c.Must("operator/op-1", c.Policy(fmt.Sprintf(`version: 1
gateways: [{id: gw-3, server: s3, patients: [p-0005]}]
cohorts: [{id: ward-a, patients: [%s]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [%[1]s], min_cohort: 3, purpose: clinical}]
`, patientList(5))))
		p, err := c.plan(doctor, c.want(2, 0, mean()), nil)
		must.OK(t, err)
		must.Equal(t, p.Left, p.Wanted)
		must.Equal(t, len(p.Query.Without), 0)
	})
}

// TestOldSuppressionIsByTheHour checks that suppressing whole hours, where gateways keep no finer sums,
// isolates no patient either. One patient alone has recorded behind the end of the first window.
func TestOldSuppressionIsByTheHour(t *testing.T) {
	level.SkipIfQuick(t)
	inBothModes(t, "", func(t *testing.T, proofs bool) {
		w := newSlidingCluster(t, fsmtest.Options{Proofs: proofs, Gateways: 3, Patients: 3}, "", 1)
		for i := range w.worn {
			for e := range 4 * hour {
				w.worn[i] = append(w.worn[i], e < 42 || i == 0)
			}
		}
		w.Cut(4 * 3600_000)
		for e := w.begin; proofs && e < w.begin+4*hour; e++ {
			for _, g := range w.Gateways {
				if own := slices.DeleteFunc(w.Own(g), func(p record.Pseudonym) bool { return !w.Worn(p, e) }); len(own) > 0 {
					w.Batch([]string{g}, w.SampleOf(g, e, own...))
				}
			}
		}
		var x outcomes
		all, first := w.want(4, 0, mean()), w.want(4, 0, mean())
		first.To -= 6 * record.WindowGrain
		w.count(&x, doctor, first, w.Gateways...)
		w.Cut(100 * oneDay)
		w.count(&x, doctor, all, w.Gateways...) // the ledger refuses gaps that are not on the hour
		must.Equal(t, x.refused, 0)
		must.Equal(t, x.trimmed, 1)
		must.Equal(t, w.isolated(x.released, 0), 0)
	})
}
