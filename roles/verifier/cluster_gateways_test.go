package verifier

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// excludes requires that a query's list excludes exactly one gateway, and returns the reason.
func (c *cluster) excludes(id record.Hash, gateway string) record.Code {
	c.t.Helper()
	got := c.taken(id).Excluded()
	if len(got) != 1 || got[0].Path != gateway {
		c.t.Fatalf("excluded are %v, want %s", got, gateway)
	}
	return got[0].Code
}

// TestClusterHearsOfAnswersByOthers checks that an answer counts even if it reached only one
// verifier, and without waiting for the gateways' deadline.
func TestClusterHearsOfAnswersByOthers(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name string
		to   []int // places in Turns
	}{
		{"not the first", []int{1, 2, 3}}, {"not the second", []int{0, 2, 3}}, {"the last alone", []int{3}},
	} {
		runCluster(t, tt.name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			var to []int
			for _, place := range tt.to {
				to = append(to, slices.Index(c.members, c.turn(id, place)))
			}
			c.give(sent[0])
			c.giveTo(sent[1], to...)
			c.give(sent[2])
			c.adds(id, within(3*time.Second), sent...)
		})
	}
}

// TestClusterWithALateGateway checks that a gateway is excluded at 55 % of the timeout, and that
// its late answer is refused.
func TestClusterWithALateGateway(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{MinCohort: 1}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		c.give(sent[0], sent[2])
		c.adds(id, delay{66 * time.Second, 68 * time.Second}, sent[0], sent[2])
		for _, err := range c.hand(sent[1]) {
			if codeOf(err) != fsm.Late {
				t.Errorf("an answer behind the TALLY: %v, want late", err)
			}
		}
		c.give(sent[0]) // of which it may not have heard
		if got := c.excludes(id, gw2); got != record.ExcludedMissing {
			t.Errorf("gw-2 is %s, want no answer", got)
		}
		c.serve(id, 1, 2, 3)
		c.ends(id, anyTime, record.OutcomePartial)
		c.give(sent[0])
	})
}

// TestClusterWithABadAnswer checks that an invalid answer is excluded without waiting for
// another. With proofs, an answer must prove that it opens the accepted commitments.
func TestClusterWithABadAnswer(t *testing.T) {
	type items = []answers.Item
	for name, tt := range level.Cases(t, map[string]struct {
		proofs  bool
		item    func(c *cluster, id record.Hash, honest, earlier items) answers.Item
		refused bool // at once
		want    record.Code
	}{
		"no ciphertext": {false, func(c *cluster, id record.Hash, _, _ items) answers.Item { return c.malformed(id, gw3) }, true, record.CodeMalformed},
		"a copied ciphertext": {false, func(c *cluster, id record.Hash, honest, _ items) answers.Item {
			return c.answerWith(id, gw3, honest[0].Blobs[0], nil)
		}, false, record.CodeMalformed},
		"a ciphertext of an earlier query": {false, func(c *cluster, id record.Hash, _, earlier items) answers.Item {
			return c.answerWith(id, gw3, earlier[2].Blobs[0], nil)
		}, true, record.CodeMalformed},
		"declined": {false, func(c *cluster, id record.Hash, _, _ items) answers.Item {
			return c.declined(id, gw3, record.DeclinedBudget)
		}, false, record.ExcludedDeclined + record.Code(record.DeclinedBudget)},
		"a proof that does not verify": {true, func(c *cluster, id record.Hash, _, _ items) answers.Item { return c.unproven(id, gw3) }, true, record.CodeInvalid},
		"a proof of other commitments": {true, func(c *cluster, id record.Hash, _, _ items) answers.Item {
			return c.answerWith(id, gw3, c.ciphertext(c.t, 1), func(a *record.Answer) { a.Opened[0].End = a.Opened[1].End })
		}, true, record.CodeInvalid},
	}, "a proof that does not verify") {
		runCluster(t, name, fsmtest.Options{Proofs: tt.proofs, MinCohort: 1}, func(t *testing.T, c *cluster) {
			earlier := c.ended()
			id, sent := c.answered(func(q *record.Query) {
				if !tt.proofs { // each heartbeat is opened once
					q.From, q.To = q.From-7200, q.To-7200
				}
			})
			c.give(sent[:2]...)
			for i, err := range c.hand(tt.item(c, id, sent, earlier)) {
				if _, refused := fsm.AsRefusal(err); refused != tt.refused || !refused && err != nil {
					t.Errorf("%s says %v, want a refusal: %t", c.members[i].id, err, tt.refused)
				}
			}
			c.adds(id, atOnce, sent[:2]...)
			if got := c.excludes(id, gw3); got != tt.want {
				t.Errorf("gw-3 is %s, want %s", got, tt.want)
			}
			c.accuses()
		})
	}
}

// ended runs a query to its end and returns its answers.
func (c *cluster) ended() []answers.Item {
	c.t.Helper()
	id, sent := c.answered(nil)
	c.give(sent...)
	c.serve(id, 1, 2, 3)
	c.ends(id, anyTime, record.OutcomeComplete)
	return sent
}

// TestClusterWithAGatewayOfTwoAnswers checks that neither answer of an equivocating gateway
// counts, that the list shows both, and that the gateway is suspended.
func TestClusterWithAGatewayOfTwoAnswers(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name string
		to   [2][]int
	}{
		{"each to two verifiers", [2][]int{{0, 1}, {2, 3}}},
		{"both to all", [2][]int{{0, 1, 2, 3}, {0, 1, 2, 3}}},
	} {
		runCluster(t, tt.name, fsmtest.Options{MinCohort: 1}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			other := c.answer(id, gw3, 77)
			c.giveTo(sent[2], tt.to[0]...)
			c.hand(other, tt.to[1]...)
			c.give(sent[0], sent[1])
			c.adds(id, anyTime, sent[:2]...)
			c.excludes(id, gw3)
			c.accuses(gw3)
		})
	}
}

// TestClusterBlamesNoGatewayForWhoBringsItsAnswer checks that an answer relayed with altered
// blobs is refused, and that the genuine one is accepted afterwards.
func TestClusterBlamesNoGatewayForWhoBringsItsAnswer(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		changed := answers.Item{Leaf: sent[1].Leaf, Blobs: [][]byte{sent[0].Blobs[0]}}
		for _, m := range c.members {
			for _, item := range []answers.Item{changed, {Leaf: sent[1].Leaf}} {
				if _, refused := fsm.AsRefusal(m.box(id).receiveItem(t.Context(), item)); !refused {
					t.Errorf("%s takes other bytes than were signed", m.id)
				}
			}
		}
		c.give(sent...)
		c.adds(id, anyTime, sent...)
	})
}

// TestClusterWithOneThatLacksCommitments checks that a query succeeds without one verifier that
// cannot check answers. If two cannot, their objections end the query from 70 % of its timeout on.
func TestClusterWithOneThatLacksCommitments(t *testing.T) {
	level.SkipIfQuick(t)
	for place := range 4 {
		for _, two := range []bool{false, true}[:2-min(place, 1)] {
			runCluster(t, fmt.Sprintf("place %d, two %t", place, two), fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
				id, sent := c.answered(nil)
				synctest.Wait() // a verifier that cannot check the plan approves no list at all
				if c.behind.Store(c.turn(id, place).id); two {
					c.behind.Store(c.turn(id, place).id + c.turn(id, (place+1)%4).id)
				}
				c.live.Change(func(l *fsmtest.Ledger) { l.Sample(l.LastEpoch() + 1) })
				time.Sleep(time.Second)
				for _, item := range sent {
					for i, err := range c.hand(item) {
						if _, refused := fsm.AsRefusal(err); refused || (err != nil) != c.lacks(c.members[i].id) {
							t.Errorf("%s says %v", c.members[i].id, err)
						}
					}
				}
				if two {
					c.ends(id, delay{82 * time.Second, 96 * time.Second}, record.OutcomeCohortTooSmall)
					return
				}
				c.adds(id, within(3*time.Second), sent...)
				c.accuses()
			})
		}
	}
}

// TestClusterWaitsForNoLateAnswer checks that a list may include or omit an answer that arrived
// after 55 % of the timeout. Otherwise a trickle of late answers could delay the sum indefinitely.
func TestClusterWaitsForNoLateAnswer(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{MinCohort: 1}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		c.mute(true)
		c.give(sent[0], sent[1])
		first, last := c.turn(id, 0), c.turn(id, 3)
		lines := first.lines(id)
		time.Sleep(67 * time.Second)
		must.OK(t, last.box(id).receiveItem(t.Context(), sent[2]))
		body := c.lie(first, id, lines, sent[:2]...)
		if _, err := last.on.Load().approveRecord(t.Context(), first.id, record.TypeTally, orFatal(record.EncodeStrict(body))(t)); err != nil {
			t.Errorf("a list without a late answer: %v", err)
		}
	})
}
