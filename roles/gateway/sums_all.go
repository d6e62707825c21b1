package gateway

import (
	"statnet/chain/record"
	"statnet/store"
)

// addAllIntervals completes a contribution to a query that selects the sums of all intervals. It
// declines the query if they do not cover the contribution, so that the querier can repeat it
// without them. An omission would take that time from the other figures too.
func (g *Gateway) addAllIntervals(p *plan, x *contribution) (err error) {
	isComplete := true
	switch {
	case p.query.Proven(): // older keys have committed only the accepted intervals
		isComplete = x.window.All.N >= x.window.N
	case !x.summed.Empty():
		x.window.All, isComplete, err = g.Store.AllIntervals(x.id, epochAt(x.summed.From), epochAt(x.summed.To))
	}
	if err != nil && !store.IsUnreadable(err) {
		return err
	}
	if !isComplete {
		return decline(record.DeclinedNotCounted, "the sums of all intervals lack recordings of patient %s", x.logName())
	}
	return nil
}

// qualifies reports whether a contribution puts its patient into the answer. A pure bigeminy has no
// accepted interval, and qualifies where the result shows all intervals. It does not in an audited
// query, because she would give no cover for the others' accepted sums, and the query would differ
// by her from the cohort's other statistics.
func (p *plan) qualifies(x *contribution) bool {
	showsRejected := p.spec.All && !p.query.Audited()
	return hasBeats(x.window) || x.noted || showsRejected && x.window.All.N > 0
}
