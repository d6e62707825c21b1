package gateway

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/fsm"
	"statnet/internal/node/quorum"
	"statnet/store"
)

// send gives verifiers a stored answer with its ciphertexts and proofs: query step Q4. The one
// that adds up has it first. Everything here may be repeated.
func (g *Gateway) send(ctx context.Context, q *fsm.Query, a store.Answer) error {
	var blobs [][]byte
	for _, p := range a.Parts {
		if blobs = append(blobs, p.Ciphertext); len(p.Proof) > 0 {
			blobs = append(blobs, p.Proof)
		}
	}
	err := g.HandIn(ctx, q.Turns()[0], a.Leaf, blobs)
	if r, ok := quorum.Refusal(err); ok && r.Code == fsm.Conflict {
		err = fmt.Errorf("%w: %w", errOtherMachine, err)
	}
	if err != nil {
		return fmt.Errorf("hand in answer: %w", err)
	}
	g.step(q.ID).Info("answer handed in", "blobs", len(blobs))
	return nil
}

// errOtherMachine reports what another machine with this gateway's keys has signed.
var errOtherMachine = errors.New("another machine runs, or ran, with the same identity")

// signedElsewhere reports an answer that verifiers have of this gateway and its store does
// not, as after it was restored from a backup: a second one would be evidence against it.
func (g *Gateway) signedElsewhere(ctx context.Context, q *fsm.Query) error {
	leaves, err := g.Handed(ctx, q.ID)
	if err != nil {
		return fmt.Errorf("ask verifiers for an earlier answer: %w", err)
	}
	for _, leaf := range leaves {
		if gateway, _, _ := q.ReadAnswer(leaf); gateway == g.path { // signed, whatever else is wrong with it
			return fmt.Errorf("verifiers have an answer of %s that this store has not: %w", gateway, errOtherMachine)
		}
	}
	return nil
}
