package verifier

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// withholding has these servers announce themselves and send no share.
func (c *cluster) withholding(servers ...int) {
	c.deliver = func(server int, share answers.Item) {
		if !slices.Contains(servers, server) {
			c.hand(share) // the query may be over
		}
	}
}

// finish waits for the end of a query, and until the servers have noticed it.
func (c *cluster) finish(id record.Hash, d delay, want record.Outcome) *fsm.Query {
	c.t.Helper()
	q := c.ends(id, d, want)
	c.open.Wait()
	return q
}

// rejectServer2 runs a query that ends with an invalid share of server 2, which is honest afterwards.
func (c *cluster) rejectServer2() {
	c.t.Helper()
	c.deliver = func(server int, share answers.Item) {
		if server == 2 {
			data := share.Blobs[0]
			copy(data[len(data)/2:], bytes.Repeat([]byte{0xff}, 16))
			share = c.shareOf(c.query(orFatal(record.Decode(share.Leaf))(c.t).QueryID()), server, data, nil)
		}
		c.hand(share)
	}
	id, _ := c.tallied(1, 2, 3)
	c.finish(id, anyTime, record.OutcomeShareInvalid)
	c.withholding()
}

// decryptedBy checks the servers of each TALLY of a query.
func (c *cluster) decryptedBy(q *fsm.Query, want ...[]byte) {
	c.t.Helper()
	var got [][]byte
	for _, t := range q.Tallies {
		got = append(got, t.Servers)
	}
	if !slices.EqualFunc(got, want, bytes.Equal) {
		c.t.Errorf("the TALLYs name servers %v, want %v", got, want)
	}
}

// reissue is the second TALLY of a query, with other servers.
func reissue(q *fsm.Query, servers ...byte) record.TallyBody {
	body := *q.LatestTally().TallyBody
	body.Attempt, body.Servers = record.AttemptReissue, servers
	return body
}

// TestClusterRemembersAnInvalidShare checks that later queries avoid the server without delay,
// even after all verifiers have restarted.
func TestClusterRemembersAnInvalidShare(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.rejectServer2()
		for range 2 {
			id, _ := c.tallied(1, 2, 3)
			c.decryptedBy(c.finish(id, within(2*time.Second), record.OutcomeComplete), []byte{1, 3})
			for _, m := range c.members {
				m.halt()
				m.start()
			}
		}
	})
}

// TestClusterLetsNoProposerChooseARejectedServer covers the first TALLY, before any server has
// announced itself, and the second, which replaces a slow server.
func TestClusterLetsNoProposerChooseARejectedServer(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.rejectServer2()
		c.withholding(3)
		id, sent := c.answered(nil)
		c.mute(true)
		c.give(sent...)
		liar := c.turn(id, 0)
		body := c.lie(liar, id, liar.lines(id), sent...)
		c.live.View(func(s *fsm.State) { body.Newest = s.LastTally() })
		for _, body.Servers = range [][]byte{{1, 2}, {2, 3}} {
			c.refuse(liar, record.TypeTally, body)
		}
		body.Servers = []byte{1, 3}
		c.approveAll(liar, record.TypeTally, body)

		c.mute(false)
		c.serve(id, 1, 2, 3)
		q := c.until(id, anyTime, fsm.Switch)
		time.Sleep(20 * time.Second)
		c.refuse(liar, record.TypeTally, reissue(q, 1, 2))
		c.hand(c.share(id, 3))
		c.decryptedBy(c.ends(id, anyTime, record.OutcomeComplete), []byte{1, 3})
	})
}

// TestClusterFallsBackOnARejectedServer checks that a repaired server is used when another one
// fails, and that a valid share restores its standing.
func TestClusterFallsBackOnARejectedServer(t *testing.T) {
	level.SkipIfQuick(t)
	for _, tt := range []struct {
		name    string
		running []int
		took    delay
	}{
		{"server 3 is down", []int{1, 2}, delay{12 * time.Second, 16 * time.Second}},
		{"server 3 withholds its share", []int{1, 2, 3}, delay{82 * time.Second, 88 * time.Second}},
	} {
		runCluster(t, tt.name, fsmtest.Options{}, func(t *testing.T, c *cluster) {
			c.rejectServer2()
			c.withholding(3)
			id, _ := c.tallied(tt.running...)
			c.decryptedBy(c.finish(id, tt.took, record.OutcomeComplete), []byte{1, 3}, []byte{1, 2})
			id, _ = c.tallied(tt.running...)
			c.decryptedBy(c.ends(id, within(2*time.Second), record.OutcomeComplete), []byte{1, 2})
		})
	}
}

// TestClusterDoesWithoutServersThatWithholdShares checks that with a threshold of 3 of 5, two
// servers can spoil both TALLYs of one query, but not those of the next.
func TestClusterDoesWithoutServersThatWithholdShares(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{Servers: 5, Threshold: 3}, func(t *testing.T, c *cluster) {
		c.withholding(2, 5)
		id, _ := c.tallied(1, 2, 3, 4, 5)
		c.decryptedBy(c.finish(id, anyTime, record.OutcomeShareMissing), []byte{2, 3, 4}, []byte{3, 4, 5})
		id, _ = c.tallied(1, 2, 3, 4, 5)
		c.finish(id, anyTime, record.OutcomeComplete)
		id, _ = c.tallied(1, 2, 3, 4, 5)
		c.decryptedBy(c.ends(id, within(2*time.Second), record.OutcomeComplete), []byte{1, 3, 4})
	})
}

// TestClusterLetsNoProposerWasteTheSecondTally checks that the second and last TALLY cannot name
// an offline server.
func TestClusterLetsNoProposerWasteTheSecondTally(t *testing.T) {
	inCluster(t, fsmtest.Options{Servers: 5, Threshold: 3}, func(t *testing.T, c *cluster) {
		take := c.hold()
		id, q := c.tallied(1, 2, 3, 4)
		c.mute(true)
		liar := c.turn(id, 0)
		time.Sleep(13 * time.Second)
		for _, share := range take() { // those of servers 3 and 4 reach the proposer alone
			if orFatal(record.Decode(share.Leaf))(t).Signer != q.Servers[1] {
				c.giveOnly(share, liar)
			}
		}
		c.approveAll(liar, record.TypeTally, reissue(q, 1, 3, 4))
		c.refuse(liar, record.TypeTally, reissue(q, 3, 4, 5))
	})
}
