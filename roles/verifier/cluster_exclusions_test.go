package verifier

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// giveOnly submits an item to one member, which may refuse it.
func (c *cluster) giveOnly(item answers.Item, m *member) {
	c.hand(item, slices.Index(c.members, m))
}

// approveAll checks that every other verifier signs a member's proposal.
func (c *cluster) approveAll(proposer *member, kind record.Type, body any) {
	c.t.Helper()
	for _, m := range c.members {
		if m == proposer {
			continue
		}
		if _, err := m.on.Load().approveRecord(c.t.Context(), proposer.id, kind, orFatal(record.EncodeStrict(body))(c.t)); err != nil {
			c.t.Errorf("%s does not approve %s: %v", m.id, kind, err)
		}
	}
}

// TestClusterChecksEveryExclusion uses a proposer that has seen gw-3's valid answer before the
// other verifiers, and excludes it under each code that exists. Only after the deadline may it call
// the answer missing or unavailable, and it may never blame the gateway.
func TestClusterChecksEveryExclusion(t *testing.T) {
	for _, late := range []bool{false, true} {
		for _, served := range []bool{false, true} {
			if level.Quick() && (late || !served) {
				continue
			}
			runCluster(t, fmt.Sprintf("late %t, served %t", late, served), fsmtest.Options{}, func(t *testing.T, c *cluster) {
				id, sent := c.answered(nil)
				c.mute(true)
				liar := c.turn(id, 3)
				c.give(sent[:2]...)
				lines := liar.lines(id)
				if late {
					time.Sleep(67 * time.Second)
				}
				if served {
					c.giveOnly(sent[2], liar)
				}
				for code := record.CodeInvalid; code <= record.ExcludedDeclined+record.Code(record.DeclinedInternal); code++ {
					for _, shown := range [][][]byte{nil, {sent[2].Leaf}, {sent[2].Leaf, sent[1].Leaf}} {
						lines[2].Code, lines[2].Answers = code, shown
						body := c.lie(liar, id, lines, sent[:2]...)
						if late && (code == record.ExcludedMissing && len(shown) == 0 || code == record.CodeUnavailable && len(shown) == 1) {
							c.approveAll(liar, record.TypeTally, body)
						} else if c.refuse(liar, record.TypeTally, body); t.Failed() {
							t.Fatalf("gw-3 is excluded as %s with %d answers", code, len(shown))
						}
					}
				}
			})
		}
	}
}

// TestClusterApprovesNoFalseReason gives a false reason for an exclusion that is itself
// justified.
func TestClusterApprovesNoFalseReason(t *testing.T) {
	for name, answer := range level.Cases(t, map[string]func(*cluster, record.Hash) answers.Item{
		"malformed": func(c *cluster, id record.Hash) answers.Item { return c.malformed(id, gw3) },
		"declined":  func(c *cluster, id record.Hash) answers.Item { return c.declined(id, gw3, record.DeclinedBudget) },
	}, "malformed") {
		runCluster(t, name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			c.mute(true)
			liar := c.turn(id, 0)
			c.give(sent[:2]...)
			c.hand(answer(c, id))
			right := liar.lines(id)[2]
			time.Sleep(67 * time.Second)
			for _, line := range []record.Reply{
				{Gateway: gw3, Code: record.CodeInvalid, Answers: right.Answers},
				{Gateway: gw3, Code: record.ExcludedDeclined + record.Code(record.DeclinedPolicy), Answers: right.Answers},
				{Gateway: gw3, Code: record.ExcludedMissing},
			} {
				c.refuse(liar, record.TypeTally, c.lie(liar, id, append(liar.lines(id)[:2], line), sent[:2]...))
			}
			c.approveAll(liar, record.TypeTally, c.lie(liar, id, liar.lines(id), sent[:2]...))
		})
	}
}

// TestClusterWaitsForNoGatewayThatHasAnswered covers an excluded answer that has reached only the
// proposer.
func TestClusterWaitsForNoGatewayThatHasAnswered(t *testing.T) {
	level.SkipIfQuick(t)
	type items = []answers.Item
	for name, answer := range map[string]func(*cluster, record.Hash, items) items{
		"malformed": func(c *cluster, id record.Hash, _ items) items { return items{c.malformed(id, gw3)} },
		"declined": func(c *cluster, id record.Hash, _ items) items {
			return items{c.declined(id, gw3, record.DeclinedNoData)}
		},
		"copied": func(c *cluster, id record.Hash, s items) items {
			return items{c.answerWith(id, gw3, s[0].Blobs[0], nil)}
		},
		"two": func(c *cluster, id record.Hash, s items) items { return items{s[2], c.answer(id, gw3, 77)} },
	} {
		runCluster(t, name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			for _, item := range answer(c, id, sent) {
				c.giveOnly(item, c.turn(id, 0))
			}
			c.give(sent[:2]...)
			c.adds(id, atOnce, sent[:2]...)
			c.excludes(id, gw3)
		})
	}
}

// TestClusterWithAProposerWhoseClockIsAhead checks that the other verifiers approve at their own
// deadline, and that the proposer need not ask again.
func TestClusterWithAProposerWhoseClockIsAhead(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		c.mute(true)
		c.give(sent[:2]...)
		proposer, deadline := c.turn(id, 0), time.UnixMilli(int64(c.query(id).T0)).Add(timeoutPart(c.query(id), answersEnd))
		body := c.lie(proposer, id, proposer.lines(id), sent[:2]...)
		time.Sleep(deadline.Sub(c.now()) - ledgerWait - time.Millisecond)
		c.refuse(proposer, record.TypeTally, body)
		time.Sleep(ledgerWait - 200*time.Millisecond)
		c.approveAll(proposer, record.TypeTally, body)
		if got := c.now(); !got.Equal(deadline) {
			t.Errorf("approved %v after the deadline, want at the deadline", got.Sub(deadline))
		}
	})
}

// TestClusterGivesATrendItsTime covers a trend, which has no TALLY, so that its END carries the
// list.
func TestClusterGivesATrendItsTime(t *testing.T) {
	inCluster(t, fsmtest.Options{Statistics: "course"}, func(t *testing.T, c *cluster) {
		id := c.ask(func(q *record.Query) { c.l.ByName(fsmtest.Asking(q, stat.Trend, 0), "p-0001") })
		liar := c.muted(id, 3)
		list := c.shown(liar, liar.lines(id))
		c.refuse(liar, record.TypeEnd, record.EndBody{QueryID: id, Outcome: record.OutcomeNoAnswers, List: sha256.Sum256(list)})
	})
}

// TestClusterApprovesNoEndOfALaterTally checks that such an END is not approved in advance,
// because the proposer could log it as soon as that TALLY exists.
func TestClusterApprovesNoEndOfALaterTally(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id := c.ask(nil)
		c.mute(true)
		time.Sleep(97 * time.Second)
		var next uint64
		c.live.View(func(s *fsm.State) { next = s.Size() })
		c.refuse(c.turn(id, 0), record.TypeEnd, record.EndBody{QueryID: id, Outcome: record.OutcomeNoVerdicts, Tally: next})
		c.approveAll(c.turn(id, 0), record.TypeEnd, record.EndBody{QueryID: id, Outcome: record.OutcomeNoVerdicts})
	})
}
