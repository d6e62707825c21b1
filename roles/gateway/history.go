package gateway

import (
	"errors"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/node/contributor"
	"statnet/roles/gateway/intake"
	"statnet/store"
	"statnet/wire"
)

// history reports whether proofs that began now would cover all heartbeats of this gateway's stays.
func (g *Gateway) history() wire.History {
	if !g.ledgerSatisfies(func(s *fsm.State) bool { return s.Size() > 0 && !s.Proofs() }) {
		return wire.HistoryUnknown
	}
	history := wire.HistoryProvable
	oldest := g.Config.Clock.Now().Add(-contributor.MaxAge).Unix() / record.WindowGrain
	for _, s := range g.stays() {
		if g.collector.Importing(s.id) || s.lasts() && g.collector.State(s.id) == intake.Waiting {
			history = wire.HistoryUnknown
		}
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
