package verifier

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/disclosure"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/clock"
)

// withHistory calls f, which uses the planner, with the ledger's state. It calls f again each time
// that the planner was missing lists of answers, after it has loaded them.
func (v *Verifier) withHistory(ctx context.Context, f func(*fsm.State) error) error {
	for {
		var err error
		v.Ledger.View(func(s *fsm.State) { err = f(s) })
		if v.Index.Damage() != nil { // the planner may have found too little
			return disclosure.ErrBehind
		}
		missing, ok := errors.AsType[*disclosure.MissingLists](err)
		if !ok {
			return err
		}
		for _, digest := range missing.Digests {
			if err := v.loadList(ctx, digest); err != nil {
				return fmt.Errorf("load a list of answers for disclosure control: %w", err)
			}
		}
	}
}

// loadList gives the planner a list of answers. If this verifier did not approve the list, it fetches
// it from another one and stores it.
func (v *Verifier) loadList(ctx context.Context, digest record.Hash) error {
	list, err := v.findBlob(ctx, digest, record.MaxReplies, v.peerIDs()...)
	if err != nil {
		return err
	}
	if _, stored := v.Ledger.Blobs().Has(digest); !stored {
		if err := v.Ledger.PutList(digest, list); err != nil {
			return err
		}
	}
	return v.planner.Load(list)
}

// maintainHistory reads each released result into the planner. Every verifier thus has every list
// without waiting for a query, and replacing verifiers one after another loses none.
func (v *Verifier) maintainHistory(ctx context.Context) error {
	var done uint64 // leaf of a TALLY
	for {
		var newest uint64
		err := v.Ledger.Until(ctx, func(s *fsm.State) bool {
			newest = s.LastTally()
			return newest > done
		})
		if err != nil {
			return err
		}
		if err = v.withHistory(ctx, v.planner.Update); err == nil {
			done = newest
			continue
		}
		if ctx.Err() == nil && !errors.Is(err, disclosure.ErrBehind) { // maintainIndex reports that
			v.Log.Warn("the release history is incomplete, will try again", "err", err)
		}
		if !clock.Sleep(ctx, indexRetry) {
			return ctx.Err()
		}
	}
}
