package verifier

import (
	"slices"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// plan has a member plan a query.
func (c *cluster) plan(m *member, q *record.Query) (*record.Query, error) {
	c.t.Helper()
	payload := orFatal(record.Encode(q))(c.t)
	data, err := m.on.Load().planQuery(c.t.Context(), "querier/dr-a", payload)
	if err != nil {
		return nil, err
	}
	return orFatal(disclosure.ParsePlanned(data))(c.t).Query, nil
}

// TestClusterOpensOnlyThePlan checks that a query ends without a result if its querier or the
// planning verifier chose which patients it suppresses, whatever the gateways answer and that
// verifier proposes.
func TestClusterOpensOnlyThePlan(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		inCluster(t, fsmtest.Options{Proofs: proofs}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(func(q *record.Query) {
				q.Without = []record.Gap{{Patient: c.l.State.PatientsOf(q)[0], From: q.From, To: q.To}}
			})
			liar := c.muted(id, 0)
			c.refuse(liar, record.TypeTally, c.whole(liar, id, sent))
			c.ends(id, anyTime, record.OutcomeTooClose)
		})
	}
}

// whole submits all answers and returns their TALLY, whether or not it may be decrypted.
func (c *cluster) whole(proposer *member, id record.Hash, sent []answers.Item) record.TallyBody {
	c.t.Helper()
	c.give(sent...)
	body := c.lie(proposer, id, proposer.lines(id), sent...)
	c.live.View(func(s *fsm.State) { body.Newest = s.LastTally() })
	return body
}

// TestClusterWithTwoDoctorsAtOnce plans two queries before either has a result. The second result
// is audited against the first, even if its sum was proposed earlier.
func TestClusterWithTwoDoctorsAtOnce(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		half := c.l.QueryRecord().From + 1800 // before it only one patient has recorded
		c.l.Worn = func(p record.Pseudonym, epoch uint64) bool {
			return epoch >= half/record.WindowGrain || p == c.l.Own(gw3)[0]
		}
		first, sent := c.answered(nil)
		second, then := c.answered(func(q *record.Query) { q.From = half })
		early := c.turn(second, 0)
		c.mute(true) // no verifier may act before the first answer
		old := c.whole(early, second, then)
		c.mute(false)
		early.mute.Store(true)
		c.give(sent...)
		c.until(first, anyTime, fsm.Switch)
		c.refuse(early, record.TypeTally, old)
		if q := c.ends(second, anyTime, record.OutcomeTooClose); q.Near != first {
			t.Errorf("near %x, want the first query", q.Near[:4])
		}
	})
}

// TestClusterPlansWithoutSilentGateways retries a query that disclosure control refused because a
// gateway was offline. The retry suppresses that gateway's patients and does not wait for it.
func TestClusterPlansWithoutSilentGateways(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{Proofs: true, Gateways: 4}, func(t *testing.T, c *cluster) {
		c.ended()
		first, sent := c.answered(nil)
		c.give(sent[:3]...)
		const gw4 = "gateway/gw-4"
		c.give(c.declined(first, gw4, record.DeclinedInternal))
		c.ends(first, anyTime, record.OutcomeTooClose)
		again := func(after record.Hash) (*record.Query, error) {
			q := *c.query(first).Record
			q.Nonce[0], q.After = 1, after
			return c.plan(c.members[0], &q)
		}
		if _, err := again(record.Hash{1}); err == nil {
			t.Error("a query that repeats none is planned")
		}
		planned, err := again(first)
		must.OK(t, err)
		id, sent := c.answered(func(q *record.Query) { q.After, q.Without = planned.After, planned.Without })
		asked := c.query(id).Asked
		if slices.Contains(asked, gw4) || len(planned.Without) != 3 { // its two, and a third so that the difference covers enough patients
			t.Errorf("without %d patients, asked: %v", len(planned.Without), asked)
		}
		c.give(sent...)
		c.serve(id, 1, 2, 3)
		c.ends(id, within(time.Second), record.OutcomePartial)
	})
}
