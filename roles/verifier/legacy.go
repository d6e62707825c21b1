package verifier

import (
	"errors"
	"log/slog"

	"statnet/chain/fsm"
	"statnet/chain/samples"
	"statnet/wire"
)

// This build takes no part in a ledger of protocol version 1 to 4 until package consensus has
// upgraded it to version 5. That upgrade may drop leaves which no quorum has cosigned.

// checkActive returns an error while [Verifier.Waits] is set. Every call that could lead to a
// signature begins with it.
func (v *Verifier) checkActive() error {
	if v.Waits {
		return wire.NewError(wire.CodeUnavailable, "%s", v.Ledger.Status().Updating)
	}
	return nil
}

// rollBackIndex removes the BATCHes that the upgrade dropped from the index in file, and returns
// the index to use. It closes the index on failure.
func rollBackIndex(index *samples.Index, file string, ledger Ledger, log *slog.Logger) (_ *samples.Index, err error) {
	var last uint64
	ledger.View(func(s *fsm.State) { last = s.LastBatch() })
	if at, ok := index.At(); ok && at > last {
		log.Info("the ledger was truncated by an upgrade; rolling back the commitment index", "batch", last, "was", at)
		err = index.RollBack(last)
	}
	if at, ok := index.At(); ok && at == 0 && err == nil { // the commitments from before the first BATCH may be gone too
		if err = index.Close(); err == nil {
			return recreateIndex(file)
		}
	}
	if err != nil {
		return nil, errors.Join(err, index.Close())
	}
	return index, nil
}
