package querier

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/stat"
)

// addElsewhere marks the earlier stays in a trend of a query from before [fsm.Stays], which only a
// patient's gateway at that time answered. A later query states such stays, and its receipt marks them.
func (q *Querier) addElsewhere(query *fsm.Query, c *stat.PatientTrend) {
	if query.Has(fsm.Stays) {
		return
	}
	q.Ledger.View(func(s *fsm.State) {
		for _, p := range periodsElsewhere(s.StaysOf(record.PseudonymOf(q.Cluster.Name, c.Patient)), c.Gateway, query) {
			c.AddElsewhere(p)
		}
	})
}

// periodsElsewhere returns the periods of the window whose data the answering gateway could not give. With
// proofs that includes its own periods before another gateway's, because a move reset the patient's chain.
func periodsElsewhere(stays []fsm.Stay, gateway string, query *fsm.Query) (out []stat.Elsewhere) {
	window, chainReset := query.Record.Window(), false
	for _, x := range slices.Backward(stays) {
		if x.Leaf > query.Leaf || trimRole(x.Gateway) == gateway && !chainReset {
			continue
		}
		chainReset = query.Proven()
		if in := window.Intersect(record.Span{From: x.Began, To: x.Ended}); !in.Empty() {
			out = append(out, stat.Elsewhere{Gateway: trimRole(x.Gateway), From: unixTime(in.From), To: unixTime(in.To), BeganEarlier: in.From == window.From})
		}
	}
	slices.Reverse(out)
	return out
}
