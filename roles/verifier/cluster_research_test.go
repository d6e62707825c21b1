package verifier

import (
	"fmt"
	"strings"
	"testing"

	"statnet/chain/record"
	"statnet/test/fsmtest"
)

// The querier asks for ten patients of thirty, and two of the three gateways have twenty.
func TestClusterReleasesNoResearchWithoutAGateway(t *testing.T) {
	var members []string
	for i := range 30 {
		members = append(members, fmt.Sprintf("p-%04d", i+1))
	}
	for name, declines := range map[string]bool{"it is offline": false, "it declines": true} {
		runCluster(t, name, fsmtest.Options{Patients: 10}, func(t *testing.T, c *cluster) {
			c.live.Change(func(l *fsmtest.Ledger) {
				l.Must("operator/op-1", l.Policy("version: 1\ncohorts: [{id: ward-a, patients: ["+strings.Join(members, ", ")+"]}]\n"+
					"policy: [{querier: dr-a, statistics: [mean], signals: [rr], cohorts: [ward-a], min_cohort: 10, purpose: research}]\n"))
			})
			id := c.ask(func(q *record.Query) {
				q.To = q.To / 3600 * 3600
				q.From, q.Purpose, q.MinCohort, q.PolicyLeaf = q.To-3600, "research", 10, c.l.State.Policy().Leaf
			})
			c.give(c.answer(id, gw1, 1), c.answer(id, gw2, 2))
			if declines {
				c.give(c.declined(id, gw3, record.DeclinedWindow))
			}
			c.ends(id, anyTime, record.OutcomeNoAnswers)
		})
	}
}
