package roster

import (
	"context"
	"path/filepath"
	"time"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node"
	"statnet/roles/node/health"
)

// ledger is the part of a node that a change needs. Tests replace its functions.
type ledger struct {
	origin string
	key    record.Signer // of the node, which submits the record
	read   func(ctx context.Context, use func(ledgerCopy) error) error
	submit func(ctx context.Context, leaf []byte) (index uint64, err error)
	// reports returns the gateways' verified reports. It reads the ledger, so it must not be called within read.
	reports func(ctx context.Context) (*health.Patches, error)
	now     func() time.Time // by which the age of a report is judged

	previews previews
}

// ledgerCopy is a verified copy of the ledger that keeps following it while in use.
type ledgerCopy interface {
	View(look func(*fsm.State))
	Until(ctx context.Context, holds func(*fsm.State) bool) error
	Leaf(index uint64) ([]byte, error)
}

func ledgerOf(n *node.Node) *ledger {
	read := func(ctx context.Context, use func(ledgerCopy) error) error {
		return n.Read(ctx, func(f *chain.Follower) error { return use(f) })
	}
	reports := func(ctx context.Context) (*health.Patches, error) {
		verified, err := health.FetchPatches(ctx, n)
		if verified == nil {
			return nil, err
		}
		return verified, nil // a report that cannot be verified counts as none
	}
	return &ledger{origin: n.Origin, key: n.Key, read: read, submit: n.Verifiers.Submit, reports: reports, now: time.Now,
		previews: previews(filepath.Join(n.Config.DataDir, "previews"))}
}

// view calls look with the current state.
func (l *ledger) view(ctx context.Context, look func(*fsm.State) error) error {
	return l.read(ctx, func(c ledgerCopy) (err error) {
		c.View(func(s *fsm.State) { err = look(s) })
		return err
	})
}

// newestList returns the last list of verifiers on the ledger, whether or not it is in force.
func newestList(s *fsm.State) fsm.Roster {
	lists := s.Rosters()
	return lists[len(lists)-1]
}
