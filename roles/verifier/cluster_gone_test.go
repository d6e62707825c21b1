package verifier

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
)

// disconnect makes members report that they last heard from a gateway some time ago.
func disconnect(gateway string, ago time.Duration, from ...*member) {
	for _, m := range from {
		m.lastSeen.Store(gateway, m.c.now().Add(-ago))
	}
}

func (m *member) absentFor(path string) time.Duration {
	if seen, ok := m.lastSeen.Load(path); ok {
		return m.c.now().Sub(seen.(time.Time))
	}
	return 0
}

// afterSeconds allows for the second that a verifier may take to notice a deadline.
func afterSeconds(n int) delay {
	d := time.Duration(n) * time.Second
	return delay{d, d + time.Second}
}

func TestClusterWaitsBrieflyForAGatewayThatIsGone(t *testing.T) {
	level.SkipIfQuick(t)
	for name, tt := range map[string]struct {
		absent    time.Duration
		timeoutMS uint64
		want      delay
	}{
		"gone":                       {2 * time.Minute, 120_000, afterSeconds(6)},
		"gone during the query":      {90 * time.Second, 120_000, afterSeconds(30)},
		"restarting":                 {15 * time.Second, 120_000, afterSeconds(66)},
		"a timeout of three minutes": {time.Hour, 180_000, afterSeconds(6)},
		"a longer timeout":           {time.Hour, 180_001, afterSeconds(99)},
		"the shortest timeout":       {time.Hour, 10_000, delay{5500 * time.Millisecond, 5700 * time.Millisecond}},
	} {
		runCluster(t, name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			disconnect(gw3, tt.absent, c.members...)
			id, sent := c.answered(func(q *record.Query) { q.TimeoutMS = tt.timeoutMS })
			c.give(sent[:2]...)
			c.adds(id, tt.want, sent[:2]...)
			must.Equal(t, c.excludes(id, gw3), record.ExcludedMissing)
		})
	}
}

func TestClusterEndsATrendWithoutAGatewayThatIsGone(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{Statistics: "course"}, func(t *testing.T, c *cluster) {
		id := c.ask(func(q *record.Query) { c.l.ByName(fsmtest.Asking(q, stat.Trend, 0), "p-0001") })
		disconnect(c.query(id).Asked[0], time.Hour, c.members...)
		c.ends(id, afterSeconds(6), record.OutcomeNoAnswers)
	})
}

func TestAProposerAloneCannotCallASlowGatewayGone(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(_ *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		proposer := c.turn(id, 0)
		disconnect(gw3, time.Hour, proposer)
		c.give(sent[:2]...)
		time.Sleep(time.Minute)
		c.refuse(proposer, record.TypeTally, c.lie(proposer, id, proposer.lines(id), sent[:2]...))
		c.give(sent[2])
		c.adds(id, atOnce, sent...)
	})
}

func TestClusterWaitsForASlowGatewayBesideOneThatIsGone(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(_ *testing.T, c *cluster) {
		disconnect(gw3, time.Hour, c.members...)
		id, sent := c.answered(nil)
		c.give(sent[0])
		time.Sleep(time.Minute)
		c.give(sent[1])
		c.adds(id, atOnce, sent[:2]...)
	})
}

func TestClusterWaitsForAGatewayThatReturns(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(_ *testing.T, c *cluster) {
		disconnect(gw3, time.Hour, c.members...)
		id, sent := c.answered(nil)
		c.give(sent[:2]...)
		time.Sleep(5 * time.Second)
		for _, m := range c.members {
			m.lastSeen.Clear()
		}
		time.Sleep(time.Minute)
		c.give(sent[2])
		c.adds(id, atOnce, sent...)
	})
}

// TestClusterKeepsTheAnswerOfAGatewayThatIsGone covers an answer that has arrived through a peer.
func TestClusterKeepsTheAnswerOfAGatewayThatIsGone(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(_ *testing.T, c *cluster) {
		disconnect(gw3, time.Hour, c.members...)
		id, sent := c.answered(nil)
		c.mute(true)
		c.give(sent[:2]...)
		liar := c.turn(id, 0)
		missing, unchecked := liar.lines(id), liar.lines(id)
		unchecked[2].Code, unchecked[2].Answers = record.CodeUnavailable, [][]byte{sent[2].Leaf}
		time.Sleep(4 * time.Second) // the approvers wait for the rest of the 6 s
		c.approveAll(liar, record.TypeTally, c.lie(liar, id, missing, sent[:2]...))
		c.refuse(liar, record.TypeTally, c.lie(liar, id, unchecked, sent[:2]...))
		c.give(sent[2])
		c.refuse(liar, record.TypeTally, c.lie(liar, id, missing, sent[:2]...))
	})
}

// TestClusterWithVerifiersThatCallNoGatewayGone covers restarted verifiers.
func TestClusterWithVerifiersThatCallNoGatewayGone(t *testing.T) {
	level.SkipIfQuick(t)
	for old, want := range map[int]delay{1: afterSeconds(6), 2: afterSeconds(66)} {
		runCluster(t, fmt.Sprintf("%d of 4", old), fsmtest.Options{}, func(t *testing.T, c *cluster) {
			id, sent := c.answered(nil)
			for place := range 4 - old {
				disconnect(gw3, time.Hour, c.turn(id, place))
			}
			var proposals atomic.Int64
			last := c.turn(id, 3)
			v := last.on.Load()
			last.approves(func(ctx context.Context, by string, kind record.Type, body []byte) ([]byte, error) {
				proposals.Add(1)
				return v.approveRecord(ctx, by, kind, body)
			})
			c.give(sent[:2]...)
			c.adds(id, want, sent[:2]...)
			if got := proposals.Load(); got > 10 {
				t.Errorf("%d proposals, want at most 10", got)
			}
		})
	}
}
