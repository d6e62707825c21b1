package consensus

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"statnet/chain/blob"
	"statnet/chain/internal/ledger"
	"statnet/chain/merkle"
	"statnet/test/fsmtest"
)

var errDown = errors.New("peer is down")

// peers calls the other nodes of a harness directly.
type peers struct {
	h    *harness
	from string // the caller
}

// liar defines the false responses of a Byzantine verifier.
type liar struct {
	hides   func(peer string) bool // it shows no leaves to these
	approve func(body []byte, honest func() ([]byte, error)) ([]byte, error)
	meet    func(honest func() ([]byte, error)) ([]byte, error)
	leaves  func(good [][]byte) [][]byte
	root    func(good []byte) []byte
}

// counted returns a liar like l, and the number of calls in which it has lied about leaves or roots.
func (l liar) counted() (liar, *atomic.Int64) {
	sent := new(atomic.Int64)
	l.leaves, l.root = countCalls(l.leaves, sent), countCalls(l.root, sent)
	return l, sent
}

func countCalls[T any](lie func(T) T, calls *atomic.Int64) func(T) T {
	if lie == nil {
		return nil
	}
	return func(good T) T {
		calls.Add(1)
		return lie(good)
	}
}

// at calls a node if it is running.
func at[T any](h *harness, id string, ask func(*Node) (T, error)) (none T, err error) {
	if n := h.node(id); n != nil {
		return ask(n)
	}
	return none, errDown
}

// instead returns a Byzantine verifier's substitute for a correct response, if it falsifies that
// kind.
func instead[T any](lie func(T) T, good T, err error) (T, error) {
	if lie == nil || err != nil {
		return good, err
	}
	return lie(good), nil
}

func (p peers) Forward(ctx context.Context, id string, leaf []byte) (uint64, error) {
	return at(p.h, id, func(n *Node) (uint64, error) { return n.Lead(ctx, leaf) })
}

func (p peers) PushNote(ctx context.Context, id string, note []byte) error {
	_, err := at(p.h, id, func(n *Node) (any, error) { return nil, n.AcceptNote(ctx, note) })
	return err
}

func (p peers) ClaimTime(ctx context.Context, id string, previous uint64) ([]byte, error) {
	return at(p.h, id, func(n *Node) ([]byte, error) { return n.Claim(ctx, previous) })
}

func (p peers) Meet(ctx context.Context, id string, standing []byte) ([]byte, error) {
	honest := func() ([]byte, error) {
		return at(p.h, id, func(n *Node) ([]byte, error) { return n.Meet(ctx, standing) })
	}
	if lie := p.h.lies[id].meet; lie != nil {
		return lie(honest)
	}
	return honest()
}

func (p peers) FetchLeaves(_ context.Context, id string, from uint64, max int) ([][]byte, error) {
	if hides := p.h.lies[id].hides; hides != nil && hides(p.from) {
		return nil, errDown
	}
	leaves, err := at(p.h, id, func(n *Node) ([][]byte, error) { return n.Entries(from, max) })
	return instead(p.h.lies[id].leaves, leaves, err)
}

func (p peers) Root(_ context.Context, id string, size uint64) ([]byte, error) {
	root, err := at(p.h, id, func(n *Node) ([]byte, error) { return n.Root(size) })
	return instead(p.h.lies[id].root, root, err)
}

func (p peers) Consistency(_ context.Context, id string, from, to uint64) ([][]byte, error) {
	return at(p.h, id, func(n *Node) ([][]byte, error) { return n.Consistency(from, to) })
}

func (p peers) Approve(ctx context.Context, id string, _ uint16, body []byte) ([]byte, error) {
	return at(p.h, id, func(n *Node) ([]byte, error) {
		honest := func() ([]byte, error) { return n.Approve(ctx, p.from, body) }
		if lie := p.h.lies[id].approve; lie != nil {
			return lie(body, honest)
		}
		return honest()
	})
}

func (p peers) Checkpoint(_ context.Context, id string) ([]byte, error) {
	return at(p.h, id, func(n *Node) ([]byte, error) { return n.Checkpoint(), nil })
}

func (p peers) Blob(_ context.Context, id string, digest []byte, limit int64) ([]byte, error) {
	return at(p.h, id, func(n *Node) ([]byte, error) { return n.Blobs().Get(blob.Digest(digest), limit) })
}

// told is a set of peers that give a fixed response to requests for a clock
// reading, root or checkpoint. They have no leaves or blobs.
type told struct {
	Peers
	says        map[string][]byte // by id; the others are down
	consistency [][]byte
	err         error   // beside any answer
	asked       *uint64 // gets the size whose root is asked for
}

func (p told) Checkpoint(_ context.Context, id string) ([]byte, error) {
	if answer := p.says[id]; answer != nil {
		return answer, p.err
	}
	return nil, errDown
}

func (p told) ClaimTime(ctx context.Context, id string, _ uint64) ([]byte, error) {
	return p.Checkpoint(ctx, id)
}

func (p told) Root(ctx context.Context, id string, size uint64) ([]byte, error) {
	if p.asked != nil {
		*p.asked = size
	}
	return p.Checkpoint(ctx, id)
}

func (p told) Consistency(context.Context, string, uint64, uint64) ([][]byte, error) {
	return p.consistency, p.err
}

func (told) FetchLeaves(context.Context, string, uint64, int) ([][]byte, error) { return nil, errDown }

func (told) Blob(context.Context, string, []byte, int64) ([]byte, error) { return nil, errDown }

// served is a set of peers that serve a test ledger three leaves at a time,
// except for the Byzantine ones.
type served struct {
	told
	l    *fsmtest.Ledger
	lies map[string]liar
}

func (p served) FetchLeaves(_ context.Context, id string, from uint64, max int) ([][]byte, error) {
	return instead(p.lies[id].leaves, slices.Clone(p.l.Leaves[from:min(len(p.l.Leaves), int(from)+min(max, 3))]), nil)
}

func (p served) Root(_ context.Context, id string, size uint64) ([]byte, error) {
	root, err := merkle.Root(size, &p.l.Tree)
	return instead(p.lies[id].root, root[:], err)
}

func (p served) Consistency(_ context.Context, _ string, from, to uint64) ([][]byte, error) {
	proof, err := merkle.ProveConsistency(from, to, &p.l.Tree)
	return ledger.HashesToBytes(proof), err
}

// nodeSource serves a node of a harness as wire's client would.
type nodeSource struct {
	h  *harness
	id string
}

func (s nodeSource) Entries(_ context.Context, from uint64, max int) ([][]byte, error) {
	return s.h.node(s.id).Entries(from, max)
}

func (s nodeSource) Consistency(_ context.Context, from, to uint64) ([][]byte, error) {
	return s.h.node(s.id).Consistency(from, to)
}

func (s nodeSource) Feed(ctx context.Context, size uint64, got func(size uint64, note []byte) error) (err error) {
	for err == nil {
		if size, err = s.h.node(s.id).Wait(ctx, size); err == nil {
			err = got(size, s.h.node(s.id).Checkpoint())
		}
	}
	return err
}
