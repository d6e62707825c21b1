package proofkeys

import (
	"context"

	"statnet/chain/record"
	"statnet/crypto/zk"
)

// The methods below are those of zk.Keys, for the keys of a manifest.

// ProveEpoch proves one step of a patient's commitment chain.
func (s *Store) ProveEpoch(ctx context.Context, manifest record.Hash, st zk.EpochStatement, w zk.EpochWitness) (zk.Proof, error) {
	return prove(ctx, s, manifest, (*zk.Keys).ProveEpoch, st, w)
}

// ProveAnswer proves one part of an answer.
func (s *Store) ProveAnswer(ctx context.Context, manifest record.Hash, st zk.AnswerStatement, w zk.AnswerWitness) (zk.Proof, error) {
	return prove(ctx, s, manifest, (*zk.Keys).ProveAnswer, st, w)
}

// ProveKeyShare proves a sub-key.
func (s *Store) ProveKeyShare(ctx context.Context, manifest record.Hash, st zk.KeyShareStatement, w zk.KeyShareWitness) (zk.Proof, error) {
	return prove(ctx, s, manifest, (*zk.Keys).ProveKeyShare, st, w)
}

// ProveKeySwitch proves a key-switch share.
func (s *Store) ProveKeySwitch(ctx context.Context, manifest record.Hash, st zk.KeySwitchStatement, w zk.KeySwitchWitness) (zk.Proof, error) {
	return prove(ctx, s, manifest, (*zk.Keys).ProveKeySwitch, st, w)
}

func prove[Statement, Witness any](ctx context.Context, s *Store, manifest record.Hash,
	by func(*zk.Keys, context.Context, Statement, Witness) (zk.Proof, error), st Statement, w Witness) (zk.Proof, error) {
	k, err := s.Get(ctx, manifest)
	if err != nil {
		return nil, err
	}
	return by(k, ctx, st, w)
}

// VerifyBatch returns the indices of the items whose proofs do not verify.
func (s *Store) VerifyBatch(ctx context.Context, manifest record.Hash, items []zk.Item) (bad []int, err error) {
	k, err := s.Get(ctx, manifest)
	if err != nil {
		return nil, err
	}
	return k.VerifyBatch(items)
}
