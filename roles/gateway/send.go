package gateway

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/fsm"
	"statnet/roles/node/quorum"
	"statnet/store"
)

// send submits a stored answer with its ciphertexts and proofs to the verifiers, starting with
// the one that aggregates: query step Q4. It is idempotent.
func (g *Gateway) send(ctx context.Context, q *fsm.Query, a store.Answer) error {
	var blobs [][]byte
	for _, p := range a.Parts {
		if blobs = append(blobs, p.Ciphertext); len(p.Proof) > 0 {
			blobs = append(blobs, p.Proof)
		}
	}
	err := g.HandIn(ctx, q.ProposerOrder()[0], a.Leaf, blobs)
	if r, ok := quorum.Refusal(err); ok && r.Code == fsm.Conflict {
		err = fmt.Errorf("%w: %w", errOtherMachine, err)
	}
	if err != nil {
		return fmt.Errorf("submit answer: %w", err)
	}
	g.queryLog(q.ID).Info("answer submitted", "blobs", len(blobs))
	return nil
}

// errOtherMachine means that another machine has signed a record with this gateway's keys.
var errOtherMachine = errors.New("another machine runs, or ran, with the same identity")

// checkNotAnswered returns errOtherMachine if the verifiers hold an answer from this gateway
// that its store lacks, as after a restore from backup. A second answer would be evidence of
// equivocation.
func (g *Gateway) checkNotAnswered(ctx context.Context, q *fsm.Query) error {
	switch restored, err := g.Store.Restored(); {
	case err != nil:
		return err
	case q.Leaf < restored.Leaf: // its answer may still be on the way
		return fmt.Errorf("the query is older than the restore of this store: %w", errOtherMachine)
	}
	leaves, err := g.Handed(ctx, q.ID)
	if err != nil {
		return fmt.Errorf("ask verifiers for an earlier answer: %w", err)
	}
	for _, leaf := range leaves {
		if gateway, _, _ := q.ReadAnswer(leaf); gateway == g.path { // the signature counts even if the answer is invalid
			return fmt.Errorf("verifiers hold an answer from %s that this store lacks: %w", gateway, errOtherMachine)
		}
	}
	return nil
}
