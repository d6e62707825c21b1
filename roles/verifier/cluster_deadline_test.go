package verifier

import (
	"testing"
	"time"

	"statnet/chain/record"
	"statnet/test/fsmtest"
	"statnet/test/must"
)

// TestClusterIgnoresABackdatedStart has a Raft leader start a query's timeout with clock readings that
// are four minutes old. The gateways get their time all the same.
func TestClusterIgnoresABackdatedStart(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		time.Sleep(4 * time.Minute)
		var id record.Hash
		c.live.Change(func(l *fsmtest.Ledger) { // its clock has stood still
			q := l.QueryRecord()
			q.QuerierKey = c.querierKey.Public().Digest()
			id = l.Ask(q)
		})
		c.give(c.answer(id, "gateway/gw-1", 1), c.answer(id, "gateway/gw-2", 1))
		time.Sleep(time.Minute)
		c.give(c.answer(id, gw3, 1))
		c.serve(id, 1, 2, 3)
		c.ends(id, within(time.Second), record.OutcomeComplete)
	})
}

// TestARestartForgetsNoObjection checks that an answer which a verifier could not check, and has stored
// since, does not count as valid after a restart: the verifier may have found it invalid.
func TestARestartForgetsNoObjection(t *testing.T) {
	inCluster(t, fsmtest.Options{}, func(t *testing.T, c *cluster) {
		id, m := c.ask(nil), c.members[0]
		item := c.malformed(id, gw3)
		_, box, err := m.on.Load().findOpenQuery(id)
		must.OK(t, err)
		must.OK(t, box.signObjection(gw3, item.ID(), record.CodeUnavailable))
		c.hand(item, 0)
		m.halt()
		m.start()
		if got := m.lines(id)[2]; len(got.Answers) != 1 || got.Code == record.CodeValid {
			t.Errorf("after the restart the malformed answer is %s, want it excluded", got.Code)
		}
	})
}
