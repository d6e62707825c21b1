package gateway

import (
	"context"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
	"statnet/wire"
)

// Verifiers refuse proofs of replaced keys, and a signed epoch cannot be committed again. The store
// therefore notes the keys of its SAMPLEs. The copy of the ledger cannot tell them after a restart,
// because it may have caught up before the committer saw the change.

// commits returns whether new proof keys could cost an epoch now. `statnet ceremony run` waits until they cannot.
func (c *committer) commits() wire.Commits {
	if c.isSettled.Load() {
		return wire.CommitsDecided
	}
	return wire.CommitsPending
}

// loadProvingKeys loads the proving keys that the ledger currently names. ok is false if they
// are not available yet.
func (c *committer) loadProvingKeys(ctx context.Context) (ok bool, err error) {
	var manifest record.Hash
	c.g.Ledger.View(func(s *fsm.State) { manifest, c.system = s.Manifest(), s.ProofSystem() })
	if manifest == c.keys.Manifest {
		return true, nil
	}
	err = c.g.LoadKeys(ctx, manifest)
	c.g.failures.noProvingKeys.Store(err != nil)
	if err != nil {
		c.log.Warn("cannot load the proving keys yet, will retry", "err", err)
		return false, ctx.Err()
	}
	keys, err := c.adoptKeys(manifest)
	if err != nil {
		return false, err
	}
	c.keys = keys
	return true, nil
}

// adoptKeys notes in the store that the next SAMPLEs are proven with the keys of a manifest. It
// first withdraws the unsigned SAMPLEs of other or unknown keys, so that a crash leaves none of them.
func (c *committer) adoptKeys(manifest record.Hash) (store.ProofKeys, error) {
	keys, err := c.store.ProofKeys()
	if err != nil || keys.Manifest == manifest {
		return keys, err
	}
	if err := c.withdrawUnsigned(); err != nil {
		return keys, err
	}
	signed, err := c.store.LastSample()
	if err != nil {
		return keys, err
	}
	keys = store.ProofKeys{Manifest: manifest, After: signed}
	return keys, c.store.SetProofKeys(keys)
}

func (c *committer) withdrawUnsigned() error {
	waiting, err := c.undecided()
	i := slices.IndexFunc(waiting, func(r row) bool { return r.Status == store.SampleProven })
	if err != nil || i < 0 {
		return err
	}
	c.log.Info("epochs will be proven again with the current proof keys", "from_epoch", waiting[i].epoch, "epochs", len(waiting)-i)
	return c.withdrawFrom(waiting[i].epoch)
}

// checkKeysCurrent returns errMoved unless the unsigned SAMPLEs were proven with the keys that the
// ledger names.
func (c *committer) checkKeysCurrent() error {
	keys, err := c.store.ProofKeys()
	if err != nil {
		return err
	}
	if !c.g.ledgerSatisfies(func(s *fsm.State) bool { return s.Manifest() == keys.Manifest }) {
		return errMoved
	}
	return nil
}

// mayHaveFormerKeys reports whether r was signed before the committer adopted the current keys.
func (c *committer) mayHaveFormerKeys(r row) bool { return r.epoch <= c.keys.After }
