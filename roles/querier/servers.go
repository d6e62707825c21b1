package querier

import (
	"context"
	"slices"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/roles/querier/failure"
)

// serversChanged brings the ledger copy up to date and reports whether it names other servers, or
// other addresses, than the querier has tried.
func (q *Querier) serversChanged(ctx context.Context) bool {
	tried := q.Cluster.Servers
	if !q.catchUp(ctx) {
		return false
	}
	q.refreshPolicy()
	return !slices.EqualFunc(tried, q.Cluster.Servers, func(a, b config.Server) bool { return a.ID == b.ID && a.Address == b.Address })
}

// keyRetiredError returns an error if a server's replacement has retired the collective key and
// the next one is not active yet, and otherwise nil.
func (q *Querier) keyRetiredError() error {
	var retired bool
	var awaited []string
	q.Ledger.View(func(s *fsm.State) {
		_, active := s.CurrentKey()
		retired, awaited = !active && s.RetiredThrough() > 0, s.AwaitedServers()
	})
	if !retired {
		return nil
	}
	return failure.New(failure.NoKey{Retired: true, Awaited: awaited})
}

// firstKeyError returns an error if the ledger has begun and has no collective key yet, and
// otherwise nil.
func (q *Querier) firstKeyError() (err error) {
	q.Ledger.View(func(s *fsm.State) {
		if _, active := s.CurrentKey(); !active && s.Size() > 0 && s.RetiredThrough() == 0 {
			err = failure.New(failure.NoKey{Awaited: s.AwaitedServers()})
		}
	})
	return err
}
