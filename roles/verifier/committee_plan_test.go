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
)

// plan has a member complete a question.
func (c *committee) plan(m *member, q *record.Query) (*record.Query, error) {
	c.t.Helper()
	payload := must(record.Encode(q))(c.t)
	data, err := m.on.Load().planQuery(c.t.Context(), "querier/dr-a", payload)
	if err != nil {
		return nil, err
	}
	return must(disclosure.ParsePlanned(data))(c.t).Query, nil
}

// TestCommitteeOpensOnlyThePlan: a question that leaves out whom its asker likes, or a verifier who
// planned it, ends without an answer, whatever gateways say and that verifier proposes.
func TestCommitteeOpensOnlyThePlan(t *testing.T) {
	for _, proofs := range []bool{false, true} {
		inCommittee(t, fsmtest.Options{Proofs: proofs}, func(t *testing.T, c *committee) {
			id, sent := c.answered(func(q *record.Query) {
				q.Without = []record.Gap{{Patient: c.l.State.PatientsOf(q)[0], From: q.From, To: q.To}}
			})
			liar := c.muted(id, 0)
			c.refuse(liar, record.TypeTally, c.whole(liar, id, sent))
			c.ends(id, anyTime, record.OutcomeTooClose)
		})
	}
}

// whole hands in all answers and is the TALLY of them, whether they may be opened or not.
func (c *committee) whole(proposer *member, id record.Hash, sent []answers.Item) record.TallyBody {
	c.t.Helper()
	c.give(sent...)
	body := c.lie(proposer, id, proposer.lines(id), sent...)
	c.live.View(func(s *fsm.State) { body.Newest = s.LastTally() })
	return body
}

// TestCommitteeWithTwoDoctorsAtOnce: both questions were planned before either has an answer. The
// second answer is compared with the first, also if its sum was proposed before that.
func TestCommitteeWithTwoDoctorsAtOnce(t *testing.T) {
	inCommittee(t, fsmtest.Options{}, func(t *testing.T, c *committee) {
		half := c.l.QueryRecord().From + 1800 // before it only one patient has recorded
		c.l.Worn = func(p record.Pseudonym, epoch uint64) bool {
			return epoch >= half/record.WindowGrain || p == c.l.Own(gw3)[0]
		}
		first, sent := c.answered(nil)
		second, then := c.answered(func(q *record.Query) { q.From = half })
		early := c.turn(second, 0)
		c.mute(true) // nobody is faster than the first answer
		old := c.whole(early, second, then)
		c.mute(false)
		early.mute.Store(true)
		c.give(sent...)
		c.until(first, anyTime, fsm.Switch)
		c.refuse(early, record.TypeTally, old)
		if q := c.ends(second, anyTime, record.OutcomeTooClose); q.Near != first {
			t.Errorf("near %x, want the first question", q.Near[:4])
		}
	})
}

// TestCommitteePlansWithoutSilentGateways: what was too close, as a gateway was away, comes again
// without its patients, and nobody waits for it.
func TestCommitteePlansWithoutSilentGateways(t *testing.T) {
	inCommittee(t, fsmtest.Options{Proofs: true, Gateways: 4}, func(t *testing.T, c *committee) {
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
			t.Error("a question that repeats none is planned")
		}
		planned, err := again(first)
		if err != nil {
			t.Fatal(err)
		}
		id, sent := c.answered(func(q *record.Query) { q.After, q.Without = planned.After, planned.Without })
		asked := c.query(id).Asked
		if slices.Contains(asked, gw4) || len(planned.Without) != 3 { // its two, and one to whom they would be few
			t.Errorf("without %d patients, asked: %v", len(planned.Without), asked)
		}
		c.give(sent...)
		c.serve(id, 1, 2, 3)
		c.ends(id, within(time.Second), record.OutcomePartial)
	})
}
