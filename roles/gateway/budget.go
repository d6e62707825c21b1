package gateway

import (
	"context"

	"statnet/chain/fsm"
	"statnet/store"
)

// msPerDay is the length of a UTC day in ledger time, which has no leap seconds.
const msPerDay = 86_400_000

// budgetCharges returns what an answer costs each patient's daily budget (policy rule P7): one
// unit, or one for each released cell of a profile. The store charges it in the transaction that
// saves the answer, so a crash leaves both or neither, and resending is free.
//
// The day comes from ledger time, so setting this machine's clock forward cannot renew a budget.
func (g *Gateway) budgetCharges(p *plan, patients []member) []store.Spending {
	var now int64
	g.Ledger.View(func(s *fsm.State) { now = s.LedgerTime() })
	out := make([]store.Spending, 0, len(patients))
	for _, m := range patients {
		out = append(out, store.Spending{Patient: m.id, Day: now / msPerDay, Units: p.cost, Limit: p.budget})
	}
	return out
}

// refundBudgets performs query step Q8 until ctx is done. It closes each answered query in the
// store once the ledger has closed it, including queries closed while the gateway was offline. A
// query that closed without any key-switch share disclosed nothing, so its budget is refunded.
func (g *Gateway) refundBudgets(ctx context.Context) error {
	ids, err := g.Store.OpenQueries()
	if err != nil {
		// This fails safe: a budget that is not refunded only causes more refusals.
		g.Config.Log.Error("cannot list answered queries for budget refunds", "err", err)
	}
	g.watchQueries(ids...)
	for {
		var size uint64
		opened := map[[32]byte]bool{} // by closed query: whether its sum may have been decrypted
		g.Ledger.View(func(s *fsm.State) {
			size = s.Size()
			for key := range g.answered.Range {
				id := key.([32]byte)
				if q := s.PeekQuery(id); q != nil && q.Phase == fsm.Closed {
					opened[id] = q.Released()
				}
			}
		})
		for id, open := range opened {
			if err := g.Store.CloseQuery(id, open); err != nil {
				g.queryLog(id).Error("cannot settle the budget of a closed query", "err", err)
				continue
			}
			g.queryLog(id).Debug("query closed", "opened", open)
			g.answered.Delete(id)
		}
		if err := g.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Size() > size }); err != nil {
			return err
		}
	}
}

// watchQueries adds queries to those that refundBudgets watches.
func (g *Gateway) watchQueries(ids ...[32]byte) {
	for _, id := range ids {
		g.answered.Store(id, nil)
	}
}
