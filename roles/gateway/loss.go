package gateway

import (
	"context"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// decideLoss decides, once in the life of a newly created store, whether it replaces a lost one. It
// must precede the first answer and the first SAMPLE, which would look like those of an earlier store.
func (g *Gateway) decideLoss(ctx context.Context) error {
	if _, decided, err := g.Store.Loss(); err != nil || decided {
		return err
	}
	if err := g.CatchUp(ctx); err != nil {
		return err
	}
	last, err := lastAccepted(g.Ledger, func() (uint64, []Committed, error) { return g.committer.fetchHeads(ctx, nil) })
	if err != nil {
		return err
	}
	var loss store.Loss
	now := g.Config.Clock.Now().Unix() / record.WindowGrain
	g.Ledger.View(func(s *fsm.State) {
		if last != 0 || s.Rekeyed(g.path) || s.HasAnswered(g.path) {
			// Ledger time lags by up to an epoch, and bounds a clock that is ahead.
			until := min(now, epochAt(uint64(s.LedgerTime()/1000))+1)
			loss = store.Loss{Until: max(until, int64(last)+1), Leaf: s.Size()}
		}
	})
	if loss.Until != 0 {
		g.Config.Log.Warn("gateway.db replaces an earlier one: answers state the time that it lacks as lost", "until_epoch", loss.Until)
	}
	return g.Store.DecideLoss(loss)
}

// lastAccepted returns the epoch of the gateway's newest accepted SAMPLE, or 0. A ledger that awaits
// its upgrade has such SAMPLEs too, although the gateway adds none to it.
func lastAccepted(ledger Ledger, fetch func() (uint64, []Committed, error)) (last uint64, err error) {
	var hasProofs bool
	if ledger.View(func(s *fsm.State) { hasProofs = s.Proofs() }); hasProofs {
		last, _, err = fetch()
	}
	return last, err
}
