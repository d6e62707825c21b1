package gateway

import (
	"context"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/queries"
)

// findQueries takes the open queries from the ledger while the gateway has its lease. A standby server sends
// it no new query, and neither does a home server whose copy of the ledger is behind.
func (g *Gateway) findQueries(ctx context.Context) error {
	var taken []record.Hash
	for g.Link.Claim(ctx) == nil { // it fails only when the gateway stops
		var size uint64
		var open []*fsm.Query
		g.Ledger.View(func(s *fsm.State) { size, open = s.Size(), s.OpenQueries() })
		open = slices.DeleteFunc(open, func(q *fsm.Query) bool { return !g.isAskedBy(q) })
		taken = g.takeNew(open, taken)
		wait := time.Hour
		if len(taken) < len(open) { // a checkpoint, or room in the queue, may come without a leaf
			wait = time.Second
		}
		if queries.WaitForAppend(ctx, g.Ledger, size, wait) != nil {
			break
		}
	}
	return nil
}

// isAskedBy reports whether q awaits this gateway's answer.
func (g *Gateway) isAskedBy(q *fsm.Query) bool {
	return q.Phase == fsm.Open && slices.Contains(q.Asked, g.path)
}

// takeNew takes each query that was not taken before. It returns all that are taken now.
func (g *Gateway) takeNew(open []*fsm.Query, before []record.Hash) (taken []record.Hash) {
	for _, q := range open {
		if slices.Contains(before, q.ID) || g.takeFromLedger(q.ID) {
			taken = append(taken, q.ID)
		}
	}
	return taken
}

// takeFromLedger is [Gateway.enqueue] with a ticket from the gateway's own copy of the ledger.
func (g *Gateway) takeFromLedger(id record.Hash) bool {
	ticket, err := g.Ticket(id)
	if err != nil {
		g.queryLog(id).Debug("the query has no ticket yet", "err", err)
		return false
	}
	return g.enqueue(Task{QueryID: id, Ticket: ticket})
}
