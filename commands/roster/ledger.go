package roster

import (
	"context"
	"path/filepath"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/node"
)

// ledger is what a change needs of a node.
type ledger struct {
	origin string
	key    record.Signer // of the node, which submits the record
	read   func(ctx context.Context, use func(copied) error) error
	submit func(ctx context.Context, leaf []byte) (index uint64, err error)

	previews previews
}

// copied is a verified copy of the ledger, which goes on while it is used.
type copied interface {
	View(look func(*fsm.State))
	Until(ctx context.Context, holds func(*fsm.State) bool) error
	Leaf(index uint64) ([]byte, error)
}

func ledgerOf(n *node.Node) *ledger {
	read := func(ctx context.Context, use func(copied) error) error {
		return n.Read(ctx, func(f *chain.Follower) error { return use(f) })
	}
	return &ledger{origin: n.Origin, key: n.Key, read: read, submit: n.Verifiers.Submit,
		previews: previews(filepath.Join(n.Config.DataDir, "previews"))}
}

// view shows the state as it is now.
func (l *ledger) view(ctx context.Context, look func(*fsm.State) error) error {
	return l.read(ctx, func(c copied) (err error) {
		c.View(func(s *fsm.State) { err = look(s) })
		return err
	})
}

// newestList is the last list of verifiers on the ledger, in force or not.
func newestList(s *fsm.State) fsm.Roster {
	lists := s.Rosters()
	return lists[len(lists)-1]
}
