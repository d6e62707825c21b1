package verifier

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
	"statnet/test/fsmtest"
	"statnet/test/level"
	"statnet/test/must"
	"statnet/test/testkit"
)

// TestClusterRefusesAChainThatBeginsBeatless checks that no index gets a patient whose commitments are all
// beatless, and that queries about her still end.
func TestClusterRefusesAChainThatBeginsBeatless(t *testing.T) {
	level.SkipIfQuick(t)
	const newcomer = "p-0007"
	inCluster(t, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
		var ward *fsmtest.Ward
		c.live.Change(func(l *fsmtest.Ledger) {
			ward = fsmtest.NewWard(l)
			ward.Named = []string{newcomer}
			ward.Place(newcomer, "gw-1")
		})
		her := ward.Pseudonym(newcomer)
		time.Sleep(2 * record.WindowGrain * time.Second)
		var leaf []byte
		var epoch uint64
		c.live.Change(func(l *fsmtest.Ledger) {
			l.NowMS = uint64(c.now().UnixMilli())
			l.Cut(0)
			epoch = l.LastEpoch()
			s := fsmtest.Beatless(l.SampleOf(gw1, epoch, her), 0, 1)
			s.Patients[0].Proof = c.put(t, c.proof(record.EpochProofSize))
			leaf = l.Seal(gw1, s)
		})
		c.upload()
		for _, m := range c.members {
			orFatal(m.on.Load().submitSample(leaf))(t)
		}
		isRefused := func(s *fsm.State) bool { _, refused := s.RefusedSample(gw1, epoch); return refused }
		must.OK(t, c.live.Until(testkit.Within(t, 5*time.Minute), isRefused))
		synctest.Wait()

		window := record.Span{From: (epoch - 11) * record.WindowGrain, To: (epoch + 1) * record.WindowGrain}
		inWindow := func(q *record.Query) {
			q.From, q.To, q.PolicyLeaf = window.From, window.To, c.l.State.Policy().Leaf
		}
		for _, m := range c.members {
			must.Equal(t, m.on.Load().Index.Newest(her, epoch+1, record.Always), fsm.Link{})
			orFatal(c.plan(m, ward.Want("querier/dr-a", window)))(t)
		}
		sum, sent := c.answered(func(q *record.Query) {
			inWindow(q)
			c.l.State.SetSubject("querier/dr-a", q)
		})
		must.Equal(t, slices.Contains(c.query(sum).Patients, her), true)
		c.give(sent...)
		included := c.adds(sum, anyTime, sent...).IncludedPatients()
		must.Equal(t, len(included), 6)
		must.Equal(t, slices.Contains(included, her), false)

		trend := c.ask(func(q *record.Query) {
			inWindow(q)
			c.l.ByName(fsmtest.Asking(q, stat.Trend, 0), newcomer)
		})
		c.give(c.declined(trend, gw1, record.DeclinedNoData))
		c.ends(trend, anyTime, record.OutcomeNoAnswers)
		for _, m := range c.members {
			must.OK(t, m.on.Load().Index.Damage())
		}
	})
}
