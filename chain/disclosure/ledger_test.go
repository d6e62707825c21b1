package disclosure

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
)

const doctor, colleague = "querier/dr-a", "querier/dr-b"

// cluster is a ledger with an honest verifier, and two doctors who may ask about ward-a.
type cluster struct {
	*fsmtest.Ledger
	planner *Planner
}

func newCluster(t testing.TB, o fsmtest.Options) *cluster {
	t.Helper()
	l := fsmtest.Keyed(t, o)
	c := &cluster{l, NewPlanner(l.Index)}
	c.policy(o.Gateways*o.Patients, "")
	return c
}

// policy has the first patients lie in ward-a, and the doctor name some.
func (c *cluster) policy(patients int, named string) {
	c.T.Helper()
	var ward []string
	for i := range patients {
		ward = append(ward, fmt.Sprintf("p-%04d", i+1))
	}
	c.wardOf(ward, named)
}

func (c *cluster) wardOf(patients []string, named string) {
	c.T.Helper()
	rule := "signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical, max_repeats: 300}"
	c.Must("operator/op-1", c.Policy(fmt.Sprintf(`version: 1
cohorts: [{id: ward-a, patients: [%s]}]
policy: [{querier: dr-a, statistics: [mean, variance, series], patients: [%s], %s, {querier: dr-b, statistics: [mean, variance, series], %s]
`, strings.Join(patients, ", "), named, rule, rule)))
}

// want is a question about ward-a in some hours before now.
func (c *cluster) want(from, to int, q stat.Question) *record.Query {
	r := c.QueryRecord()
	now := c.NowMS / 1000 / 3600 * 3600
	r.From, r.To, r.PolicyLeaf = now-uint64(from)*3600, now-uint64(to)*3600, c.State.Policy().Leaf
	r.Statistic, r.Params = string(q.Statistic), q.Params()
	return r
}

func mean() stat.Question { return stat.Question{Statistic: stat.Mean, Signal: stat.RR} }

func profile(cells uint32) stat.Question {
	return stat.Question{Statistic: stat.Profile, Signal: stat.RR, Cells: cells}
}

// ask plans a question, has some gateways answer it, and says what became of it. If the others were
// missed, it comes again without them.
func (c *cluster) ask(by string, want *record.Query, gateways ...string) (*fsm.Query, error) {
	c.T.Helper()
	q, err := c.once(by, want, nil, gateways...)
	if err != nil || q.Outcome != record.OutcomeTooClose {
		return q, err
	}
	var silent []record.Pseudonym
	for _, g := range c.Gateways {
		if !slices.Contains(gateways, g) {
			silent = append(silent, c.Own(g)...)
		}
	}
	again := *want
	again.Nonce[15]++
	again.After = q.ID
	return c.once(by, &again, silent, gateways...)
}

func (c *cluster) once(by string, want *record.Query, silent []record.Pseudonym, gateways ...string) (*fsm.Query, error) {
	c.T.Helper()
	p, err := c.planner.Plan(c.State, by, want, silent)
	if err != nil {
		return nil, err
	}
	res, err := c.Post(by, p.Query)
	if err != nil {
		c.T.Fatalf("a planned question is refused: %v", err)
	}
	c.Cut(20)
	q := c.Query(res.Query)
	if !c.planner.AsPlanned(c.State, q, silent) {
		c.T.Errorf("another verifier plans question %x otherwise", q.ID[:4])
	}
	list := c.Replies(q.ID, gateways...)
	q = c.Taken(q.ID, list)
	end := record.EndBody{QueryID: q.ID, Outcome: q.OutcomeNow(), List: sha256.Sum256(list)}
	if end.Outcome.Opened() {
		near, ok := c.planner.Stands(c.State, q)
		if ok {
			c.Must(c.Verifiers[0], c.TallyRecord(q.ID, gateways...))
			c.Finish(q.ID)
			return c.Query(q.ID), nil
		}
		end.Outcome, end.Near = record.OutcomeTooClose, near
	}
	c.Must(c.Verifiers[0], c.EndOf(end))
	c.Cut(20)
	return c.Query(q.ID), nil
}

// wear has each patient record one epoch in each of her hours before now.
func (c *cluster) wear(hours ...[]int) {
	c.T.Helper()
	if !c.State.Proofs() {
		return
	}
	now := c.NowMS / 1000 / 3600 * 12
	for h := 24; h > 0; h-- {
		var all []*record.Sample
		var by []string
		i := 0
		for _, g := range c.Gateways {
			var own []record.Pseudonym
			for _, p := range c.Own(g) {
				if i < len(hours) && slices.Contains(hours[i], h) {
					own = append(own, p)
				}
				i++
			}
			if len(own) > 0 {
				by, all = append(by, g), append(all, c.SampleOf(g, now-uint64(h)*12, own...))
			}
		}
		if len(all) > 0 {
			c.Batch(by, all...)
		}
	}
	c.Cut(1000)
}

// lacks counts the epochs that an answer leaves out.
func (c *cluster) lacks(q *fsm.Query) (n int) {
	for _, g := range q.Record.Without {
		if n++; c.State.Proofs() {
			n += c.Index.Before(g.Patient, g.To/300) - c.Index.Before(g.Patient, g.From/300) - 1
		}
	}
	return n
}

// TestTwoAnswersGiveNobodyAway: of six patients at three gateways the difference of two answers
// would be about one or two. These are left out, or nothing is opened.
func TestTwoAnswersGiveNobodyAway(t *testing.T) {
	const gw1, gw2, gw3 = "gateway/gw-1", "gateway/gw-2", "gateway/gw-3"
	all := []string{gw1, gw2, gw3}
	same := func(hours ...int) [][]int { return [][]int{hours, hours, hours, hours, hours, hours} }
	one := func(others, hers []int) [][]int { return [][]int{others, others, others, hers, others, others} }
	type asked struct {
		from, to int
		question stat.Question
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
		{"a gateway is away", same(2, 1), asked{2, 0, mean(), all, 0, ""}, asked{2, 0, mean(), all[:2], 6, ""}}, // three are left, and three were told before
		{"a gateway is back", same(2, 1), asked{2, 0, mean(), all[:2], 0, ""}, asked{2, 0, mean(), all, 4, ""}},
		{"two patients recorded", [][]int{{1}, {1}}, asked{2, 0, mean(), all, 0, "P3"}, asked{1, 0, mean(), all, 0, "P3"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
			c.wear(tt.worn...)
			for i, x := range []asked{tt.first, tt.then} {
				q, err := c.ask([]string{doctor, colleague}[i], c.want(x.from, x.to, x.question), x.gateways...)
				r, refused := fsm.AsRefusal(err)
				switch {
				case refused != (x.rule != "") || refused && r.Rule != x.rule:
					t.Errorf("question %d: %v, want refused by %q", i, err, x.rule)
				case !refused && (!q.Outcome.Opened() || c.lacks(q) != x.lacks):
					t.Errorf("question %d: %s, lacks %d epochs, want %d", i, q.Outcome, c.lacks(q), x.lacks)
				}
			}
		})
	}
}

// TestWithoutProofs: nobody knows who recorded when, so each heartbeat is opened once. The same sum
// is told again, to anybody.
func TestWithoutProofs(t *testing.T) {
	all := []string{"gateway/gw-1", "gateway/gw-2", "gateway/gw-3"}
	for _, tt := range []struct {
		name     string
		from, to int
		first    []string // gateways that answer
		then     []string
		patients int // in the second answer; 0: refused
		without  int // spans that it leaves out
	}{
		{"the same again", 3, 1, all, all, 6, 0},
		{"the same, and a gateway is away", 3, 1, all, all[:2], 0, 0},
		{"the same, and a gateway is back", 3, 1, all[:2], all, 4, 2},
		{"an hour more", 4, 1, all, all, 6, 6},
		{"half of it", 2, 1, all, all, 0, 0},
		{"two hours more", 5, 1, all, all, 6, 6},
		{"another time", 1, 0, all, all, 6, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t, fsmtest.Options{Gateways: 3, Patients: 2})
			if q, err := c.ask(doctor, c.want(3, 1, mean()), tt.first...); err != nil || !q.Outcome.Opened() {
				t.Fatalf("%v, %v", q, err)
			}
			q, err := c.ask(colleague, c.want(tt.from, tt.to, mean()), tt.then...)
			switch {
			case tt.patients == 0 && err == nil && q.Outcome.Opened():
				t.Errorf("opened, of %d patients", q.Participants())
			case tt.patients > 0 && (err != nil || int(q.Participants()) != tt.patients || c.lacks(q) != tt.without):
				t.Errorf("%v, %+v; want %d patients, without %d spans", err, q, tt.patients, tt.without)
			}
		})
	}
}

// TestOnlyThePlan: a question that leaves out somebody else, or nobody, is not as planned; nor may
// it open squares or cells that give somebody away.
func TestOnlyThePlan(t *testing.T) {
	c := newCluster(t, fsmtest.Options{Proofs: true, Gateways: 3, Patients: 2})
	c.wear([]int{3, 2}, []int{3, 2}, []int{3, 2}, []int{3, 2, 1}, []int{3, 2}, []int{3, 2})
	if _, err := c.ask(doctor, c.want(3, 1, mean()), c.Gateways...); err != nil {
		t.Fatal(err)
	}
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
		if err != nil || len(p.Query.Without) != 1 || p.Wanted != 13 || p.Left != 12 || p.Near == (record.Hash{}) {
			t.Fatalf("%+v, %v", p, err)
		}
		tt.change(p.Query)
		res, err := c.Post(doctor, p.Query)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.planner.AsPlanned(c.State, c.Query(res.Query), nil); got != tt.want {
			t.Errorf("without %s: as planned %t, want %t", tt.name, got, tt.want)
		}
		c.Cut(20)
		c.Finish(res.Query)
	}
	for cells, want := range map[uint32]string{0b111: "v1 rr closed=1 cells=3", 0b001: "v1 rr closed=1 cells=1"} { // also what nobody wants
		p, err := c.planner.Plan(c.State, doctor, c.want(3, 0, profile(cells)), nil)
		if err != nil || string(p.Query.Params) != want {
			t.Errorf("a profile over the hour of one patient: %s, %v; want %s: the hour is closed, and with it the totals of the window", p.Query.Params, err, want)
		}
	}
	open := c.want(3, 0, profile(0b111))
	open.CohortHash = record.CohortDigest(c.State.PatientsOf(open))
	res, err := c.Post(doctor, open)
	if err != nil || c.planner.AsPlanned(c.State, c.Query(res.Query), nil) {
		t.Errorf("with that hour open it is as planned, too, %v", err)
	}
}

// TestWhoMayNameSome patients of a ward is told nothing about few others; who may name nobody hears
// the same as ever.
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
		if q, err := c.ask(colleague, c.want(1, 0, mean()), c.Gateways...); err != nil || c.lacks(q) != 0 {
			t.Errorf("her colleague: %v", err)
		}
	}
}
