package server

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/roles/node/queries"
)

// announceEvery is the interval between two announcements for a query, and the timeout of each.
const announceEvery = time.Second

// announceReadiness tells the verifiers which open queries this server can decrypt, as soon as it
// can and then periodically. A TALLY prefers servers that have announced themselves recently for
// query step Q7. Announcements continue after a TALLY, because a second one may follow. A verifier
// that hangs delays nothing else.
func (s *Server) announceReadiness(ctx context.Context) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(queries.MaxOpen)
	for {
		var open []*fsm.Query
		s.Ledger.View(func(st *fsm.State) { open = st.OpenQueries() })
		for _, q := range open {
			if !s.canDecrypt(q) {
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
		case <-s.announceNow:
		case <-time.After(announceEvery):
		}
	}
}

// canDecrypt reports whether this server has the keys to make its share for a query, and its own
// copy of the policy allows the query.
func (s *Server) canDecrypt(q *fsm.Query) bool {
	if s.decryptor(q.KeyGeneration) == nil {
		return false
	}
	if _, err := s.Vault.QuerierKey(q.ID); err != nil {
		return false
	}
	_, err := q.PlanFor(s.Cluster)
	return err == nil
}
