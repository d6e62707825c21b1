package consensus

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"statnet/chain"
	"statnet/chain/fsm"
	"statnet/chain/merkle"
	"statnet/chain/record"
	"statnet/internal/fanout"
)

// peer is another verifier as a [ledger.Source]. It serves all its applied leaves,
// cosigned or not.
type peer struct {
	n  *Node
	id string
}

// Entries implements [ledger.Source].
func (p peer) Entries(ctx context.Context, from uint64, max int) ([][]byte, error) {
	return p.n.cfg.Peers.FetchLeaves(ctx, p.id, from, max)
}

// Consistency implements [ledger.Source].
func (p peer) Consistency(ctx context.Context, from, to uint64) ([][]byte, error) {
	return p.n.cfg.Peers.Consistency(ctx, p.id, from, to)
}

// tryInTurn calls try for each element until one call succeeds, a call reports
// [chain.ErrDiverged], or ctx ends. If all calls fail, it returns their joined
// errors.
func tryInTurn[T any](ctx context.Context, all []T, try func(T) error) error {
	var errs []error
	for _, one := range all {
		err := try(one)
		if err == nil || errors.Is(err, chain.ErrDiverged) || ctx.Err() != nil {
			return err
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// fetchRoot returns the root that verifier id reports for its first size
// leaves.
func (n *Node) fetchRoot(ctx context.Context, id string, size uint64) (root merkle.Hash, err error) {
	b, err := n.cfg.Peers.Root(ctx, id, size)
	if err == nil && len(b) != merkle.HashSize {
		err = fmt.Errorf("got %d bytes, want %d", len(b), merkle.HashSize)
	}
	if err != nil {
		return root, fmt.Errorf("get root of %d leaves of %s: %w", size, id, err)
	}
	return merkle.Hash(b), nil
}

// others returns the other verifiers of the newest roster, in its order.
func (n *Node) others() []record.GenesisVerifier {
	_, newest := n.presentRosters()
	return n.othersOf(newest)
}

// rosters returns the lists of verifiers of the ledger, or [Config.Rosters] while those are newer.
func (n *Node) rosters() []fsm.Roster {
	n.replica.RLock()
	defer n.replica.RUnlock()
	own, read := n.replica.Rosters(), n.cfg.Rosters
	if len(own) < len(read) || len(own) == len(read) && own[len(own)-1].From == fsm.Pending {
		return read
	}
	return own
}

// presentRosters returns the list of [Node.rosters] that is in force, and the newest. They differ
// while one is pending.
func (n *Node) presentRosters() (active, newest fsm.Roster) {
	for _, newest = range n.rosters() {
		if newest.From != fsm.Pending {
			active = newest
		}
	}
	return active, newest
}

func (n *Node) othersOf(list fsm.Roster) []record.GenesisVerifier {
	return slices.DeleteFunc(slices.Clone(list.Verifiers), func(v record.GenesisVerifier) bool { return v.ID == n.cfg.ID })
}

// askVerifiers calls the verifiers concurrently and passes each response to
// take, until take has accepted enough of them. Otherwise it returns an error
// that lists every failure.
func askVerifiers(ctx context.Context, who []record.GenesisVerifier, enough int, call func(ctx context.Context, id string) ([]byte, error), take func(record.GenesisVerifier, []byte) error) error {
	if enough <= 0 {
		return nil
	}
	var errs []error
	for r := range fanout.Ask(ctx, len(who), func(ctx context.Context, i int) ([]byte, error) { return call(ctx, who[i].ID) }) {
		if r.Err == nil {
			r.Err = take(who[r.From], r.Value)
		}
		if r.Err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", who[r.From].ID, r.Err))
		} else if enough--; enough == 0 {
			return nil
		}
	}
	return errors.Join(append(errs, fmt.Errorf("%d answers of %d are missing", enough, len(who)))...)
}
