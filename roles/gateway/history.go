package gateway

import (
	"errors"
	"slices"
	"sync"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/config"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/wire"
)

// historyCache spares the link's check, which runs every second, from reading a ledger and a store
// that have not changed.
type historyCache struct {
	mu     sync.Mutex
	inputs historyInputs
	stays  []stay
	stored wire.History
}

// historyInputs identifies everything on which storedHistory depends.
type historyInputs struct {
	ledgerSize, storeGeneration uint64
	oldestEpoch                 int64
}

// history reports whether proofs that began now would cover all heartbeats of this gateway's stays.
func (g *Gateway) history() wire.History {
	var size uint64
	var proofs bool
	g.Ledger.View(func(s *fsm.State) { size, proofs = s.Size(), s.Size() > 0 && s.Proofs() })
	if size == 0 || proofs {
		return wire.HistoryUnknown
	}
	c := &g.historyCache
	c.mu.Lock()
	defer c.mu.Unlock()
	if size != c.inputs.ledgerSize {
		c.stays = g.stays()
	}
	// The sources come before the store, so that an import that ends in between is not missed.
	pending := slices.ContainsFunc(c.stays, func(s stay) bool {
		return g.collector.Importing(s.id) || s.lasts() && g.collector.State(s.id) == intake.Waiting
	})
	inputs := historyInputs{size, g.Store.Generation(), g.Config.Clock.Now().Add(-config.MaxCeremonyAge).Unix() / record.WindowGrain}
	if inputs != c.inputs || c.stored == wire.HistoryUnknown {
		c.inputs, c.stored = inputs, g.storedHistory(c.stays, inputs.oldestEpoch)
	}
	if pending && c.stored == wire.HistoryProvable {
		return wire.HistoryUnknown
	}
	return c.stored
}

// storedHistory reports whether the stored heartbeats of the stays begin with epoch oldest or later.
func (g *Gateway) storedHistory(stays []stay, oldest int64) wire.History {
	history := wire.HistoryProvable
	for _, s := range stays {
		switch k, ok, err := g.Store.NextEpoch(s.id, s.From); {
		case errors.Is(err, store.ErrPatient), store.IsUnreadable(err): // no result has these heartbeats
		case err != nil:
			history = wire.HistoryUnknown
		case ok && k < min(s.To, oldest):
			return wire.HistoryTooOld
		}
	}
	return history
}
