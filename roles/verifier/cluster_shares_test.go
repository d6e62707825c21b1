package verifier

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/level"
)

// tallied registers a query, submits all answers and waits for the TALLY.
func (c *cluster) tallied(servers ...int) (id record.Hash, q *fsm.Query) {
	c.t.Helper()
	id, sent := c.answered(nil)
	c.serve(id, servers...)
	time.Sleep(time.Second)
	c.give(sent...)
	return id, c.adds(id, anyTime, sent...)
}

// TestClusterReplacesASilentServer checks that an unresponsive server is replaced after a tenth
// of the timeout, and that a server which has sent its share stays in the decryption set.
func TestClusterReplacesASilentServer(t *testing.T) {
	level.SkipIfQuick(t)
	for _, proofs := range []bool{false, true} {
		for silent := 1; silent <= 3; silent++ {
			runCluster(t, fmt.Sprintf("server %d, proofs %t", silent, proofs), fsmtest.Options{Proofs: proofs}, func(t *testing.T, c *cluster) {
				c.deliver = func(server int, share answers.Item) {
					if server != silent {
						c.hand(share) // the query may be over
					}
				}
				id, first := c.tallied(1, 2, 3)
				if got := first.LatestTally().Servers; !slices.Equal(got, []byte{2, 3}) {
					t.Errorf("servers %v open, want 2 and 3: 1 coordinates", got)
				}
				when := anyTime
				if silent > 1 {
					when = delay{12 * time.Second, 16 * time.Second}
				}
				if q := c.ends(id, when, record.OutcomeComplete); len(q.Tallies) != min(silent, 2) || slices.Contains(q.LatestTally().Servers, byte(silent)) {
					t.Errorf("servers %v have opened after %d TALLYs, want it without %d", q.LatestTally().Servers, len(q.Tallies), silent)
				}
			})
		}
	}
}

// TestClusterWaitsForASlowServer covers the case in which no other server can replace it.
func TestClusterWaitsForASlowServer(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.deliver = func(server int, share answers.Item) {
			c.open.Go(func() { // meanwhile it says that it can decrypt
				if server == 3 {
					time.Sleep(30 * time.Second)
				}
				c.hand(share) // the query may be over
			})
		}
		id, _ := c.tallied(2, 3)
		if q := c.ends(id, anyTime, record.OutcomeComplete); len(q.Tallies) != 1 {
			t.Errorf("%d TALLYs, want 1", len(q.Tallies))
		}
	})
}

// TestClusterWithAWrongShare checks that an invalid share ends the query with that outcome.
func TestClusterWithAWrongShare(t *testing.T) {
	for name, tt := range level.Cases(t, map[string]struct {
		proofs bool
		to     []int // the others hear of it
		change func(data, proof []byte)
	}{
		"is no share":                          {false, nil, func(data, _ []byte) { copy(data[len(data)/2:], bytes.Repeat([]byte{0xff}, 16)) }},
		"is no share, and one verifier has it": {false, []int{1}, func(data, _ []byte) { copy(data[len(data)/2:], bytes.Repeat([]byte{0xff}, 16)) }},
		"proof does not verify":                {true, nil, func(_, proof []byte) { proof[0] = 'x' }},
	}, "proof does not verify") {
		runCluster(t, name, fsmtest.Options{Proofs: tt.proofs}, func(t *testing.T, c *cluster) {
			c.deliver = func(server int, share answers.Item) {
				if server != 2 {
					c.hand(share) // the query may be over
					return
				}
				blobs := append(share.Blobs, nil)
				tt.change(blobs[0], blobs[1])
				id := orFatal(record.Decode(share.Leaf))(t).QueryID()
				for _, err := range c.hand(c.shareOf(c.query(id), server, blobs[0], blobs[1]), tt.to...) {
					if err == nil {
						t.Error("a wrong share is taken")
					}
				}
			}
			id, _ := c.tallied(1, 2, 3)
			q := c.ends(id, within(5*time.Second), record.OutcomeShareInvalid)
			if wrong := q.Ending.Shares; len(wrong) != 1 || wrong[0].Server != 2 {
				t.Errorf("END names %v, want the share of server 2", wrong)
			}
		})
	}
}

// TestClusterWithoutShares checks that the query ends at 95 % of its timeout. Its result still
// counts as released, because servers may have given shares to the querier.
func TestClusterWithoutShares(t *testing.T) {
	level.SkipIfQuick(t)
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		c.deliver = func(int, answers.Item) {}
		id, _ := c.tallied(1, 2, 3)
		c.ends(id, delay{112 * time.Second, 115 * time.Second}, record.OutcomeShareMissing)
		second, sent := c.answered(nil)
		c.give(sent[0], sent[1], c.declined(second, gw3, record.DeclinedNoData))
		if q := c.ends(second, anyTime, record.OutcomeTooClose); q.Near != id {
			t.Errorf("the same query without two patients is near %x, want the first", q.Near[:4])
		}
	})
}

// TestClusterWithALedgerThatIsBehind checks that a verifier holds a share until its ledger has
// the TALLY, and tells the server to retry if that takes long.
func TestClusterWithALedgerThatIsBehind(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, sent := c.answered(nil)
		last := c.turn(id, 3)
		ledger := last.on.Load().Ledger.(*memory)
		ledger.fall()
		c.give(sent...)
		c.until(id, anyTime, fsm.Switch)
		share := c.share(id, int(c.query(id).LatestTally().Servers[0]))
		at := slices.Index(c.members, last)
		if r, ok := fsm.AsRefusal(errors.Join(c.hand(share, at)...)); !ok || r.Code != fsm.WrongPhase {
			t.Errorf("a share of an unknown TALLY: %v, want %s", r, fsm.WrongPhase)
		}
		time.AfterFunc(time.Second, ledger.catchUp)
		c.giveTo(share, at)
	})
}

// TestClusterTakesOnlyWhatServersHaveSigned checks that a share must be signed for the newest
// TALLY, and that no server is blamed for shares that others submit in its name.
func TestClusterTakesOnlyWhatServersHaveSigned(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		take := c.hold()
		id, q := c.tallied(1, 2, 3)
		time.Sleep(2 * time.Second)
		shares := take()
		forged, cut := shares[0], answers.Item{Leaf: shares[0].Leaf}
		forged.Leaf = bytes.Clone(forged.Leaf)
		forged.Leaf[len(forged.Leaf)-1] ^= 1
		older := *q
		older.Tallies = []*fsm.Tally{{Leaf: q.LatestTally().Leaf - 1, TallyBody: q.LatestTally().TallyBody}}
		data := shares[0].Blobs[0]
		proven := c.shareOf(q, 2, data, []byte("proof"))
		proven.Blobs = proven.Blobs[:1]
		for name, item := range map[string]answers.Item{
			"a forged signature":           forged,
			"no bytes":                     cut,
			"other bytes":                  {Leaf: shares[0].Leaf, Blobs: shares[1].Blobs},
			"a server that is not to open": c.shareOf(q, 1, data, nil),
			"another TALLY":                c.shareOf(&older, 2, data, nil),
			"a proof that nobody checks":   proven,
		} {
			for _, m := range c.members {
				if _, refused := fsm.AsRefusal(m.box(id).receiveItem(t.Context(), item)); !refused {
					t.Errorf("%s takes a share with %s", m.id, name)
				}
			}
		}
		e := orFatal(record.Decode(shares[0].Leaf))(t)
		if _, refused := fsm.AsRefusal(c.members[0].on.Load().submitItem(t.Context(), "server/s1", shares[0])); !refused {
			t.Errorf("s1 hands in a share of %s", e.Signer)
		}
		for _, share := range shares {
			c.insist(share)
		}
		c.ends(id, anyTime, record.OutcomeComplete)
	})
}
