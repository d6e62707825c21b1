package gateway

import (
	"context"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/queries"
)

// Standby is what a gateway needs while it is attached to its standby server.
type Standby struct {
	Wait   func(context.Context) error               // blocks until the gateway is attached there
	Ticket func(queryID record.Hash) ([]byte, error) // from the gateway's own copy of the ledger
}

// findQueries takes the open queries from the ledger while the gateway is at its standby server, because a
// server sends new queries only to its own gateways.
func (g *Gateway) findQueries(ctx context.Context) error {
	var taken []record.Hash
	for g.Standby.Wait(ctx) == nil { // it fails only when the gateway stops
		var size uint64
		var open []*fsm.Query
		g.Ledger.View(func(s *fsm.State) { size, open = s.Size(), s.OpenQueries() })
		taken = g.takeNew(open, taken)
		if queries.WaitForAppend(ctx, g.Ledger, size, time.Second) != nil {
			break
		}
	}
	return nil
}

// takeNew takes each query that awaits this gateway's answer and was not taken before. It returns all that are taken now.
func (g *Gateway) takeNew(open []*fsm.Query, before []record.Hash) (taken []record.Hash) {
	for _, q := range open {
		if q.Phase != fsm.Open || !slices.Contains(q.Asked, g.path) {
			continue
		}
		if !slices.Contains(before, q.ID) {
			ticket, err := g.Standby.Ticket(q.ID)
			if err != nil {
				g.queryLog(q.ID).Debug("the query has no ticket yet", "err", err)
				continue
			}
			g.Take(Task{QueryID: q.ID, Ticket: ticket})
		}
		taken = append(taken, q.ID)
	}
	return taken
}
