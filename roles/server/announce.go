package server

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/internal/node/queries"
)

// announceEvery is how often verifiers hear that this server can open a question, and how
// long one of them may take to listen.
const announceEvery = time.Second

// announce tells the verifiers which open questions this server can open, at once and then
// again and again: their TALLY names servers that were there lately, for query step Q7. That
// goes on after a TALLY, which another one may follow. A verifier that hangs keeps nothing
// else waiting.
func (s *Server) announce(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(queries.MaxOpen)
	for {
		var open []*fsm.Query
		s.Ledger.View(func(st *fsm.State) { open = st.OpenQueries() })
		for _, q := range open {
			if !s.willOpen(q) {
				continue
			}
			eg.TryGo(func() error {
				one, cancel := context.WithTimeout(ctx, announceEvery)
				defer cancel()
				s.Verifiers.Announce(one, q.ID[:])
				return nil
			})
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), eg.Wait())
		case <-s.able:
		case <-time.After(announceEvery):
		}
	}
}

// willOpen reports whether this server has what it needs to open a question, and its own
// policy allows it.
func (s *Server) willOpen(q *fsm.Query) bool {
	if s.opener(q.KeyGeneration) == nil {
		return false
	}
	if _, err := s.Vault.QuerierKey(q.ID); err != nil {
		return false
	}
	_, err := q.PlanFor(s.Cluster)
	return err == nil
}
