package verifier

import (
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

// lost returns the answer of a gateway that has lost all its patients' data, and says so.
func (c *cluster) lost(id record.Hash, gateway string) (item answers.Item) {
	c.live.Change(func(l *fsmtest.Ledger) {
		item.Leaf = l.Seal(gateway, l.AnswerWithout(id, gateway, record.CauseLost, l.Own(gateway)...))
	})
	return item
}

// TestClusterChecksAnAnswerWithoutData checks that a gateway with commitments cannot claim to have no
// data without stating what the result lacks.
func TestClusterChecksAnAnswerWithoutData(t *testing.T) {
	for name, stated := range map[string]bool{"omissions stated": true, "omissions hidden": false} {
		runCluster(t, name, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
			id := c.ask(nil)
			item, code, reason := c.lost(id, gw3), record.ExcludedDeclined+record.Code(record.DeclinedNoData), fsm.DataLost
			if !stated {
				item, code, reason = c.declined(id, gw3, record.DeclinedNoData), record.CodeInvalid, fsm.GatewayExcluded
			}
			for _, err := range c.hand(item) {
				must.Equal(t, err == nil, stated)
			}
			sent := []answers.Item{c.answer(id, gw1, 1), c.answer(id, gw2, 2)}
			c.give(sent...)
			c.adds(id, within(3*time.Second), sent...)
			must.Equal(t, c.excludes(id, gw3), code)
			missing := c.taken(id).Missing(nil)
			must.Equal(t, len(missing), 2)
			must.Equal(t, missing[0].Reason, reason)
		})
	}
}

// TestAnAnswerWithoutDataIsNotTakenOnTrust checks that a verifier confirms the line of such an answer only
// after it has compared the answer with all commitments.
func TestAnAnswerWithoutDataIsNotTakenOnTrust(t *testing.T) {
	inCluster(t, fsmtest.Options{Proofs: true}, func(t *testing.T, c *cluster) {
		id := c.ask(nil)
		hidden, stated := c.declined(id, gw2, record.DeclinedNoData), c.lost(id, gw3)
		confirms := func(gateway string, item answers.Item) bool {
			_, box, err := c.members[0].on.Load().findOpenQuery(id)
			must.OK(t, err)
			line := record.Reply{Gateway: gateway, Code: record.ExcludedDeclined + record.Code(record.DeclinedNoData), Answers: [][]byte{item.Leaf}}
			return box.checkExclusions(t.Context(), "v2", []record.Reply{line}) == nil
		}
		c.hand(hidden)
		must.Equal(t, confirms(gw2, hidden), false)

		c.behind.Store("v1")
		c.live.Change(func(l *fsmtest.Ledger) { l.Sample(l.LastEpoch() + 1) })
		synctest.Wait()
		must.Is(t, c.hand(stated, 0)[0], errBehind)
		must.Equal(t, confirms(gw3, stated), false)

		c.behind.Store("")
		time.Sleep(2 * indexRetry)
		c.giveTo(stated, 0)
		must.Equal(t, confirms(gw3, stated), true)
	})
}

// TestClusterCountsAMovedPatientOnce asks about a window in which a patient moved from gw-2 to gw-1. If
// gw-2 declines, the TALLY names her time there as not summed.
func TestClusterCountsAMovedPatientOnce(t *testing.T) {
	level.SkipIfQuick(t)
	for name, both := range map[string]bool{"both gateways answer": true, "the former gateway declines": false} {
		runCluster(t, name, fsmtest.Options{Proofs: true, MinCohort: 1}, func(t *testing.T, c *cluster) {
			her := record.PseudonymOf(c.Cluster.Name, "p-0004")
			c.live.Change(func(l *fsmtest.Ledger) {
				l.Must("operator/op-1", l.Policy(`version: 1
gateways:
  - {id: gw-1, server: s1, patients: [p-0001, p-0002, p-0004]}
  - {id: gw-2, server: s2, patients: [p-0003]}
cohorts: [{id: ward-a, patients: [p-0001, p-0002, p-0003, p-0004]}]
policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], patients: [p-0001, p-0002, p-0003, p-0004, p-0005, p-0006], min_cohort: 1, purpose: clinical}]
`))
			})
			time.Sleep(4 * record.WindowGrain * time.Second)
			c.live.Change(func(l *fsmtest.Ledger) {
				l.NowMS = uint64(c.now().UnixMilli())
				l.Cut(0)
				l.Accept(gw1, l.SampleOf(gw1, l.LastEpoch(), her))
			})
			synctest.Wait()
			id := c.ask(func(q *record.Query) {
				q.PolicyLeaf = c.l.State.Policy().Leaf
				c.l.ByName(q, "p-0003", "p-0004")
			})
			sent, patients := []answers.Item{c.answer(id, gw1, 1)}, 1
			var without []record.Gap
			if both {
				sent, patients = append(sent, c.answer(id, gw2, 2)), 2
			} else {
				c.give(c.declined(id, gw2, record.DeclinedInternal))
				former := c.query(id).SegmentsAt(gw2)
				x := former[slices.IndexFunc(former, func(x fsm.Segment) bool { return x.Patient == her })]
				without = []record.Gap{{Patient: her, From: x.From, To: x.To}}
			}
			c.give(sent...)
			q := c.adds(id, within(3*time.Second), sent...)
			must.Equal(t, len(q.IncludedPatients()), patients)
			must.Equal(t, q.LatestTally().Without, without)
		})
	}
}
