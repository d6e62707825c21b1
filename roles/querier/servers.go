package querier

import (
	"context"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/config"
	"statnet/internal/cli"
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

// keyRetiredError returns exit code 7 if a server's replacement has retired the collective key and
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
	return noKeyError("a server was replaced, which retired the key; the servers are generating the next one", awaited)
}

// firstKeyError returns exit code 7 if the ledger has begun and has no collective key yet, and
// otherwise nil.
func (q *Querier) firstKeyError() (err error) {
	q.Ledger.View(func(s *fsm.State) {
		if _, active := s.CurrentKey(); !active && s.Size() > 0 && s.RetiredThrough() == 0 {
			err = noKeyError("the servers are still generating the collective key", s.AwaitedServers())
		}
	})
	return err
}

func noKeyError(cause string, awaited []string) error {
	if len(awaited) > 0 {
		cause += " and wait for " + strings.Join(awaited, ", ")
	}
	return &cli.Error{Code: cli.Unavailable, What: "register the query: no collective key is active", Cause: cause,
		Next: "run the query again in a minute; statnet status shows which servers to start"}
}
