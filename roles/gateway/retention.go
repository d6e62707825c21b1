package gateway

import (
	"context"
	"time"

	"statnet/chain/fsm"
	"statnet/store"
)

// tidyEvery is the interval at which old data is packed or deleted.
const tidyEvery = time.Hour

// enforceRetention periodically packs and deletes old data, so that gateway.db stays bounded. It
// measures age in ledger time, because the machine's clock may be years ahead.
func (g *Gateway) enforceRetention(ctx context.Context) error {
	keep := store.Keep{Beats: g.Config.KeepBeats, Strips: func(patient string) time.Duration {
		if g.showsECG(patient) {
			return g.Config.KeepStrips
		}
		return 0
	}}
	tick := time.NewTicker(tidyEvery)
	defer tick.Stop()
	for {
		if err := g.Store.FinishErasures(ctx); err != nil && ctx.Err() == nil {
			g.Config.Log.Error("an interrupted erasure is not complete: run statnet patient erase again", "err", err)
		}
		var now time.Time
		g.Ledger.View(func(s *fsm.State) { now = time.UnixMilli(s.LedgerTime()) })
		keep.Hours = g.ledgerSatisfies(maySign)
		for more := true; more && ctx.Err() == nil; {
			var err error
			if more, err = g.Store.Tidy(now, keep); err != nil {
				return err
			}
		}
		if used, limit := g.Store.Size(); limit > 0 && used > limit/4*3 {
			g.Config.Log.Warn("gateway.db is nearly as large as this system can use: lower keep_beats or use a 64-bit system", "MiB", used>>20, "limit", limit>>20)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}
