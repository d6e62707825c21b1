package disclosure

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

const doctor, colleague = "querier/dr-a", "querier/dr-b"

// cluster is a ledger with an honest verifier and two doctors who may query ward-a.
type cluster struct {
	*fsmtest.Ledger
	planner *Planner
	lists   map[record.Hash][]byte // of answers, as verifiers store them
	retries int                    // queries that needed a second attempt
}

func newCluster(t testing.TB, o fsmtest.Options) *cluster {
	t.Helper()
	l := fsmtest.Keyed(t, o)
	c := &cluster{Ledger: l, planner: NewPlanner(l.Index), lists: map[record.Hash][]byte{}}
	c.policy(o.Gateways*o.Patients, "")
	return c
}

// policy puts the first patients into ward-a and lets the doctor query some of them by name.
func (c *cluster) policy(patients int, named string) {
	c.T.Helper()
	c.wardOf([]string{patientList(patients)}, named)
}

// patientList returns the ids of the first patients, for a policy document.
func patientList(patients int) string {
	var ids []string
	for i := range patients {
		ids = append(ids, fmt.Sprintf("p-%04d", i+1))
	}
	return strings.Join(ids, ", ")
}

func (c *cluster) wardOf(patients []string, named string) {
	c.T.Helper()
	rule := "signals: [rr], cohorts: [ward-a], min_cohort: 3, purpose: clinical, max_repeats: 300}"
	c.Must("operator/op-1", c.Policy(fmt.Sprintf(`version: 1
cohorts: [{id: ward-a, patients: [%s]}]
policy: [{querier: dr-a, statistics: [mean, variance, series], patients: [%s], %s, {querier: dr-b, statistics: [mean, variance, series], %s]
`, strings.Join(patients, ", "), named, rule, rule)))
}

// want returns a query about ward-a for some hours before now.
func (c *cluster) want(from, to int, spec stat.Spec) *record.Query {
	r := c.QueryRecord()
	now := c.NowMS / 1000 / 3600 * 3600
	r.From, r.To, r.PolicyLeaf = now-uint64(from)*3600, now-uint64(to)*3600, c.State.Policy().Leaf
	r.Statistic, r.Params = string(spec.Statistic), spec.Params()
	return r
}

func mean() stat.Spec { return stat.Spec{Statistic: stat.Mean, Signal: stat.RR} }

func profile(cells uint32) stat.Spec {
	return stat.Spec{Statistic: stat.Profile, Signal: stat.RR, Cells: cells}
}

func variance() stat.Spec { return stat.Spec{Statistic: stat.Variance, Signal: stat.RR} }

// inBothModes runs a test with proofs and without.
func inBothModes(t *testing.T, name string, f func(t *testing.T, proofs bool)) {
	t.Helper()
	for _, proofs := range []bool{true, false} {
		t.Run(fmt.Sprintf("%s/proofs=%t", name, proofs), func(t *testing.T) {
			if !proofs {
				level.SkipIfQuick(t)
			}
			f(t, proofs)
		})
	}
}

// upgrade moves the ledger to the newest protocol version.
func (c *cluster) upgrade() {
	if c.State.ProtocolVersion() < fsm.Version {
		c.Must(c.Verifiers[0], c.Roster(record.RosterBody{Kind: record.RosterProtocol, Rules: fsm.Version}))
		c.Cut(20)
	}
}

// withLists repeats a call of the planner until it has the lists that it needs, as a verifier does.
func (c *cluster) withLists(call func() error) error {
	c.T.Helper()
	for {
		err := call()
		missing, ok := errors.AsType[*MissingLists](err)
		if !ok {
			return err
		}
		for _, digest := range missing.Digests {
			if c.lists[digest] == nil || c.planner.Load(c.lists[digest]) != nil {
				c.T.Fatalf("the planner wants list %x, which is unknown or does not load", digest[:4])
			}
		}
	}
}

func (c *cluster) plan(by string, want *record.Query, first *fsm.Query) (p *Planned, err error) {
	c.T.Helper()
	err = c.withLists(func() (err error) { p, err = c.planner.Plan(c.State, by, want, first); return err })
	return p, err
}

func (c *cluster) asPlanned(q, first *fsm.Query) bool {
	c.T.Helper()
	must.OK(c.T, c.withLists(func() error { return c.planner.Update(c.State) }))
	return c.planner.MatchesPlan(c.State, q, first)
}

// ask plans a query, has some gateways answer it, and returns it when it has ended. Like a querier
// it makes a second attempt if the first one was too close to an earlier result.
func (c *cluster) ask(by string, want *record.Query, gateways ...string) (*fsm.Query, error) {
	c.T.Helper()
	q, err := c.register(by, want, nil)
	if err != nil {
		return nil, err
	}
	if q = c.answer(q, nil, gateways...); q.Outcome != record.OutcomeTooClose {
		return q, nil
	}
	c.retries++
	first, again := c.Taken(q.ID, c.lists[q.ListDigest()]), *want
	again.Nonce[15]++
	again.After = first.ID
	if q, err = c.register(by, &again, first); err != nil {
		return nil, err
	}
	return c.answer(q, first, gateways...), nil
}

func (c *cluster) register(by string, want *record.Query, first *fsm.Query) (*fsm.Query, error) {
	c.T.Helper()
	p, err := c.plan(by, want, first)
	if err != nil {
		return nil, err
	}
	res, err := c.Post(by, p.Query)
	if err != nil {
		c.T.Fatalf("a planned query is refused: %v", err)
	}
	c.Cut(20)
	return c.Query(res.Query), nil
}

// answer has the gateways answer a registered query and honest verifiers end it.
func (c *cluster) answer(q, first *fsm.Query, gateways ...string) *fsm.Query {
	c.T.Helper()
	if !c.asPlanned(q, first) {
		c.T.Errorf("another verifier plans query %x otherwise", q.ID[:4])
	}
	return c.decide(q, first, gateways...)
}

// decide is [cluster.answer] without the check of the plan.
func (c *cluster) decide(q, first *fsm.Query, gateways ...string) *fsm.Query {
	c.T.Helper()
	return c.decideList(q, first, c.Replies(q.ID, gateways...))
}

// decideList is [cluster.decide] for a list of answers.
func (c *cluster) decideList(q, first *fsm.Query, list []byte) *fsm.Query {
	c.T.Helper()
	c.lists[sha256.Sum256(list)] = list
	q = c.Taken(q.ID, list)
	end := record.EndBody{QueryID: q.ID, Outcome: ExpectedOutcome(q), List: sha256.Sum256(list)}
	if end.Outcome.Opened() {
		var stands bool
		must.OK(c.T, c.withLists(func() (err error) { end.Near, stands, err = c.planner.MayDecrypt(c.State, q, first); return err }))
		if stands {
			c.Settle(q.ID, list)
			c.Finish(q.ID)
			return c.Query(q.ID)
		}
		end.Outcome = record.OutcomeTooClose
	}
	c.Must(c.Verifiers[0], c.EndOf(end))
	c.Cut(20)
	return c.Query(q.ID)
}

// releaseBlind logs a result without asking the planner, as a build of version 5 may have.
func (c *cluster) releaseBlind(q *record.Query) *fsm.Query {
	c.T.Helper()
	id, _ := c.Run(q)
	if released := c.Query(id); released.Blind() && released.Outcome.Opened() {
		return released
	}
	c.T.Fatal("the result is not blind, or was not released")
	return nil
}

// wear makes each patient record one epoch in each of the given hours before now.
func (c *cluster) wear(hours ...[]int) {
	c.T.Helper()
	now := c.NowMS / 1000 / 3600 * 12
	var order []record.Pseudonym
	for _, g := range c.Gateways {
		order = append(order, c.Own(g)...)
	}
	c.Worn = func(p record.Pseudonym, e uint64) bool {
		i := slices.Index(order, p)
		return i < len(hours) && e%12 == 0 && slices.Contains(hours[i], int(now-e)/12)
	}
	if !c.State.Proofs() {
		return
	}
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

// suppressedEpochs counts the recorded epochs that a result suppresses.
func (c *cluster) suppressedEpochs(q *fsm.Query) (n int) {
	for _, g := range q.Record.Without {
		for e := g.From / 300; e < g.To/300; e++ {
			if c.Worn(g.Patient, e) {
				n++
			}
		}
	}
	return n
}
