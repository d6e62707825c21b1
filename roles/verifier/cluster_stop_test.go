package verifier

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// insist submits an item, as real nodes do, until a quorum has accepted or refused it.
func (c *cluster) insist(item answers.Item) {
	for done := 0; c.t.Context().Err() == nil; time.Sleep(500 * time.Millisecond) {
		done = 0
		for _, err := range c.hand(item) {
			if r, refused := fsm.AsRefusal(err); err == nil || refused && r.Code != fsm.WrongPhase {
				done++
			}
		}
		if done >= c.Cluster.Q() {
			return
		}
	}
}

// TestClusterAfterAStop kills a verifier at each of its writes and signatures. Another one is
// down, so the quorum needs it to resume from its files. It must never sign two conflicting
// statements.
func TestClusterAfterAStop(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster for each write")
	}
	for place := range 2 {
		for at := int64(1); ; at++ {
			killed := true
			runCluster(t, fmt.Sprintf("place %d, write %d", place, at), fsmtest.Options{MinCohort: 1}, func(t *testing.T, c *cluster) {
				id, sent := c.answered(nil)
				sent[2] = c.malformed(id, gw3)
				c.turn(id, 3).halt()
				m := c.turn(id, place)
				m.writes.Store(at)
				c.deliver = func(_ int, share answers.Item) { c.insist(share) }
				c.serve(id, 1, 2, 3)
				for _, item := range sent {
					c.open.Go(func() { c.insist(item) })
				}
				c.ends(id, within(10*time.Second), record.OutcomePartial)
				c.adds(id, anyTime, sent[:2]...)
				c.open.Wait()
				c.accuses()
				c.noTwoWords(id)
				killed = m.kills.Load() > 0
			})
			if !killed || t.Failed() {
				break
			}
		}
	}
}

// TestClusterAfterAPowerCut checks that no gateway or server has to submit an item again.
func TestClusterAfterAPowerCut(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		cut := func(give ...answers.Item) {
			c.mute(true)
			c.give(give...)
			for _, m := range c.members {
				m.halt()
			}
			for _, m := range c.members {
				m.start()
				m.mute.Store(false)
			}
		}
		id, sent := c.answered(nil)
		cut(sent...)
		q := c.adds(id, within(3*time.Second), sent...)
		var shares []answers.Item
		for _, server := range q.LatestTally().Servers {
			shares = append(shares, c.share(id, int(server)))
		}
		cut(shares...)
		c.ends(id, within(3*time.Second), record.OutcomeComplete)
	})
}

// TestClusterObjectsOnce checks that a verifier which objected because it could not check an
// answer signs no second VERDICT once it can.
func TestClusterObjectsOnce(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
		id := c.ask(nil)
		bad, m := c.unproven(id, gw3), c.members[0]
		c.behind.Store(m.id)
		c.mute(true)
		c.live.Change(func(l *fsmtest.Ledger) { l.Sample(l.LastEpoch() + 1) })
		time.Sleep(85 * time.Second)
		if _, refused := fsm.AsRefusal(m.box(id).receiveItem(t.Context(), bad)); refused {
			t.Fatal("an answer that cannot be checked is refused")
		}
		first := m.box(id).sortedObjections(bad.ID())
		c.behind.Store("")
		time.Sleep(2 * indexRetry)
		if _, refused := fsm.AsRefusal(m.box(id).receiveItem(t.Context(), bad)); !refused {
			t.Fatal("an answer without a right proof is not refused")
		}
		c.noTwoWords(id)
		if now := m.box(id).sortedObjections(bad.ID()); len(first) != 1 || len(now) != 1 || !bytes.Equal(first[0], now[0]) {
			t.Errorf("%d objections, then %d; want the same one", len(first), len(now))
		}
	})
}

// noTwoWords checks that no verifier has signed two VERDICTs on one answer, in any member's store.
func (c *cluster) noTwoWords(id record.Hash) {
	said := map[record.Hash][]byte{}
	for _, m := range c.members {
		v := m.on.Load()
		if v == nil {
			continue
		}
		for _, item := range orFatal(v.Answers.IDs(id))(c.t) {
			leaf := orFatal(v.Answers.Get(id, item))(c.t).Leaf
			e := orFatal(record.Decode(leaf))(c.t)
			if old := said[e.IdemKey()]; e.Type == record.TypeVerdict && old != nil && !bytes.Equal(old, leaf) {
				c.t.Errorf("%s has signed two %s", e.Signer, e.Type)
			}
			said[e.IdemKey()] = leaf
		}
	}
}
