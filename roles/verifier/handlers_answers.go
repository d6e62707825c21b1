package verifier

import (
	"context"
	"errors"

	"statnet/chain/answers"
	"statnet/chain/record"
	"statnet/wire"
)

var _ wire.AnswerHandler = service{}

// HandIn receives a gateway's answer or a server's key-switch share.
func (s service) HandIn(ctx context.Context, item wire.Item) error {
	return mapDiskFull(s.v.submitItem(ctx, wire.PeerFrom(ctx).Path(), answers.Item(item)))
}

// Handed returns the ids of the items submitted for a query. A gateway sees only its own answers.
// Package wire has checked the id's length.
func (s service) Handed(ctx context.Context, queryID []byte) (ids [][]byte, err error) {
	if peer := wire.PeerFrom(ctx); peer.Role == record.RoleGateway {
		return s.v.answersOf(ctx, record.Hash(queryID), peer.Path())
	}
	s.v.markReady(record.Hash(queryID), wire.PeerFrom(ctx).Path())
	all, err := s.v.Answers.IDs(record.Hash(queryID))
	for _, id := range all {
		ids = append(ids, id[:])
	}
	return ids, err
}

// GetHanded sends the requested items and skips those that are not stored here. A gateway receives
// only items that it signed.
func (s service) GetHanded(ctx context.Context, queryID []byte, ids [][]byte, send func(wire.Item) error) error {
	peer := wire.PeerFrom(ctx)
	s.v.markReady(record.Hash(queryID), peer.Path())
	for _, id := range ids {
		item, err := s.v.Answers.Get(record.Hash(queryID), record.Hash(id))
		if errors.Is(err, answers.ErrNotFound) {
			continue
		}
		if peer.Role == record.RoleGateway && signerOf(item.Leaf) != peer.Path() {
			continue
		}
		if err == nil {
			err = send(wire.Item(item))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func signerOf(leaf []byte) string {
	e, err := record.Decode(leaf)
	if err != nil {
		return ""
	}
	return e.Signer
}

// answersOf returns the ids of a gateway's answers to an open query.
func (v *Verifier) answersOf(ctx context.Context, query record.Hash, gateway string) (ids [][]byte, err error) {
	_, box, err := v.awaitQuery(ctx, query, nil)
	if err != nil {
		return nil, err
	}
	box.mu.Lock()
	defer box.mu.Unlock()
	for _, r := range box.replies[gateway] {
		ids = append(ids, r.id[:])
	}
	return ids, nil
}

// Handed implements Peers.
func (p peers) Handed(ctx context.Context, id string, query record.Hash) (ids []record.Hash, err error) {
	all, err := p.n.Verifier(id).Handed(ctx, query[:])
	for _, d := range all {
		ids = append(ids, record.Hash(d))
	}
	return ids, err
}

// GetHanded implements Peers.
func (p peers) GetHanded(ctx context.Context, id string, query record.Hash, ids []record.Hash, got func(wire.Item) error) error {
	var all [][]byte
	for _, d := range ids {
		all = append(all, d[:])
	}
	return p.n.Verifier(id).GetHanded(ctx, query[:], all, got)
}
