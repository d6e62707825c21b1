package verifier

import (
	"crypto/sha256"
	"testing"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// TestClusterApprovesNoFalseEnd checks that a Byzantine verifier can end a query neither early
// nor with a false outcome.
func TestClusterApprovesNoFalseEnd(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		take := c.hold()
		id, sent := c.answered(nil)
		c.serve(id, 2, 3)
		liar := c.muted(id, 0)
		c.give(sent...)
		list := c.shown(liar, liar.lines(id))
		for _, b := range []record.EndBody{
			{Outcome: record.OutcomeNoVerdicts},
			{Outcome: record.OutcomeNoAnswers, List: sha256.Sum256(list)},
			{Outcome: record.OutcomeCohortTooSmall, List: sha256.Sum256(list)},
			{Outcome: record.OutcomeTooClose, List: sha256.Sum256(list), Near: record.Hash{1}},
			{Outcome: record.OutcomeComplete, List: sha256.Sum256(list)},
		} {
			b.QueryID = id
			c.refuse(liar, record.TypeEnd, b)
		}
		q := c.until(id, anyTime, fsm.Switch)
		again := *q.LatestTally().TallyBody
		again.Attempt, again.Servers = record.AttemptReissue, []byte{1, 3}
		c.refuse(liar, record.TypeTally, again) // servers have time left
		time.Sleep(2 * time.Second)
		shares := take()
		c.give(shares[0])
		made := record.EndShare{Server: 3, Share: record.Hash{1}}
		right := orFatal(record.Decode(shares[0].Leaf))(t).Payload.(*record.KeySwitch)
		for _, b := range []record.EndBody{
			{Outcome: record.OutcomeShareMissing},
			{Outcome: record.OutcomeShareInvalid},
			{Outcome: record.OutcomeShareInvalid, Shares: []record.EndShare{{Server: 2, Share: right.Share}}},
			{Outcome: record.OutcomeNoVerdicts},
			{Outcome: record.OutcomeComplete, Shares: []record.EndShare{{Server: 2, Share: right.Share}, made}},
		} {
			b.QueryID, b.Tally = id, q.LatestTally().Leaf
			c.refuse(liar, record.TypeEnd, b)
		}
		time.Sleep(9 * time.Second)
		c.mute(true) // they would reopen, too
		time.Sleep(2 * time.Second)
		again.Servers = []byte{1, 2}
		if orFatal(record.Decode(shares[0].Leaf))(t).Signer == q.Servers[1] {
			again.Servers = []byte{1, 3}
		}
		c.refuse(liar, record.TypeTally, again) // omits a server that has sent a share
	})
}

// TestClusterOpensNothingTooClose checks that verifiers enforce disclosure control, which the
// state machine leaves to them.
func TestClusterOpensNothingTooClose(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.ended()
		id, sent := c.answered(nil)
		liar := c.muted(id, 0)
		sent[2] = c.declined(id, gw3, record.DeclinedNoData)
		c.give(sent...)
		lines := liar.lines(id)
		x := orFatal(liar.box(id).evaluateList(t.Context(), c.shown(liar, lines), lines))(t)
		x.body.Servers = []byte{2, 3}
		c.refuse(liar, record.TypeTally, x.body)
		x.body.C0, x.body.C1 = x.sum.Hashes()
		c.refuse(liar, record.TypeTally, x.body)
		c.ends(id, anyTime, record.OutcomeTooClose)
	})
}

// TestClusterAnswers checks that with only honest nodes a query ends as soon as all gateways have
// answered.
func TestClusterAnswers(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		c.serve(id, 1, 2, 3)
		time.Sleep(2 * time.Second)
		c.give(sent...)
		c.adds(id, atOnce, sent...)
		c.ends(id, within(2*time.Second), record.OutcomeComplete) // as soon as servers have the TALLY
	})
}

// TestClusterWithTwoQueriesAtOnce checks that each TALLY names the newest one before it.
func TestClusterWithTwoQueriesAtOnce(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		var ids []record.Hash
		for i := range 5 {
			id, sent := c.answered(func(q *record.Query) { q.From, q.To = q.From-uint64(i)*3600, q.To-uint64(i)*3600 })
			ids = append(ids, id)
			for _, item := range sent {
				c.open.Go(func() { c.insist(item) })
			}
			c.serve(id, 1, 2, 3)
		}
		for _, id := range ids {
			c.ends(id, within(10*time.Second), record.OutcomeComplete)
		}
	})
}
