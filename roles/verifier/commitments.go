package verifier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/chain/samples"
	"statnet/internal/node/clock"
	"statnet/wire"
)

// indexRetry is the pause before a list is looked for again.
const indexRetry = 5 * time.Second

// errBehind reports that this verifier lacks the list of a BATCH: it judges nothing that
// rests on commitments.
var errBehind = errors.New("the commitments of a BATCH are not here yet")

// caughtUp reports whether all accepted commitments are in the index.
func (v *Verifier) caughtUp(s *fsm.State) bool {
	at, ok := v.Index.At()
	return ok && at == s.LastBatch()
}

// keepCommitments adds what each BATCH accepts to the index.
func (v *Verifier) keepCommitments(ctx context.Context) error {
	for {
		if err := v.Ledger.Until(ctx, func(s *fsm.State) bool { return s.Proofs() && !v.caughtUp(s) }); err != nil {
			return err
		}
		err := v.catchUp(ctx)
		if err == nil {
			continue
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		v.Log.Warn("commitments of a BATCH are missing, will try again", "err", err)
		if !clock.Sleep(ctx, indexRetry) {
			return ctx.Err()
		}
	}
}

func (v *Verifier) catchUp(ctx context.Context) error {
	at, begun := v.Index.At()
	if !begun {
		old, err := samples.Logged(ctx, v.Cluster, v.Ledger.Leaf)
		if err == nil {
			err = v.Index.Begin(old)
		}
		if err != nil {
			return fmt.Errorf("take over the commitments of before: %w", err)
		}
	}
	var last uint64
	v.Ledger.View(func(s *fsm.State) { last = s.LastBatch() })
	read := samples.Reader{Leaf: v.Ledger.Leaf}
	var leaves []uint64 // of BATCHes that are not in, the newest first
	var bodies []record.BatchBody
	for leaf := last; leaf != at && leaf != 0; {
		body, err := read.Batch(leaf)
		if err != nil {
			return err
		}
		leaves, bodies = append(leaves, leaf), append(bodies, body)
		leaf = body.Previous
	}
	for i, leaf := range slices.Backward(leaves) {
		list, err := v.find(ctx, bodies[i].List, record.MaxList, v.others()...)
		if err == nil {
			err = v.Index.Add(leaf, bodies[i].Previous, list)
		}
		if err != nil {
			return fmt.Errorf("BATCH of leaf %d: %w", leaf, err)
		}
	}
	v.Ledger.View(v.pool.settle)
	return nil
}

// committedOf answers a gateway that asks what was accepted of its patients.
func (v *Verifier) committedOf(gateway string, patients [][]byte) (last uint64, heads []wire.Committed, err error) {
	v.Ledger.View(func(s *fsm.State) {
		if !v.caughtUp(s) {
			err = wire.NewError(wire.CodePhase, "%v", errBehind)
			return
		}
		last = v.Index.Last(gateway)
		for _, p := range patients {
			h := s.Head(record.Pseudonym(p))
			heads = append(heads, wire.Committed{Epoch: h.Epoch, Commitment: h.Commitment[:]})
		}
	})
	return last, heads, err
}
