package gateway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// proofUploads is how many proofs are on their way to the verifiers at once.
const proofUploads = 4

// errMoved reports a SAMPLE that does not continue the ledger's chain.
var errMoved = errors.New("the ledger's chain is elsewhere")

// post signs a SAMPLE, if it is not yet, and has a quorum of verifiers take it with its proofs.
// done is false if too few of them are there.
func (c *committer) post(ctx context.Context, r row) (done bool, err error) {
	try, cancel := context.WithTimeout(ctx, postTime)
	defer cancel()
	batch, err := c.show(try, r)
	switch {
	case try.Err() != nil: // not the error of a verifier that was away at that moment
		return false, ctx.Err()
	case errors.Is(err, errOldStore):
		return false, nil // refresh says so until somebody does something about it
	case errors.Is(err, errMoved):
		c.log.Warn("epoch is committed anew: whose patients are in it, or what it continues, has changed", "epoch", r.epoch)
		return true, c.cut(r.epoch)
	case errors.Is(err, store.ErrSample):
		return true, nil // taken back while its proofs travelled: look again
	case err == nil:
		c.shown = time.Now()
		c.posted.Store(r.epoch)
		if r.epoch > c.told {
			c.told = r.epoch
			c.log.Info("epoch committed", "epoch", r.epoch, "patients", len(r.Patients), "leaf", batch)
		}
	}
	return true, c.noted(r.epoch, batch, err)
}

// show returns the BATCH that has accepted a SAMPLE, 0 for none yet. Ledger time may be behind, or
// too many SAMPLEs may wait for a BATCH: both are over after a while.
func (c *committer) show(ctx context.Context, r row) (batch uint64, err error) {
	if err := c.g.Link.Claim(ctx); err != nil {
		return 0, err
	}
	if r.Status == store.SampleProven {
		r.Leaf, err = c.seal(ctx, r)
	} else {
		err = c.putProofs(ctx, r)
	}
	if err != nil {
		return 0, err
	}
	return c.g.writes.OfferUntil(ctx, r.Leaf)
}

// noted stores what verifiers say of a SAMPLE: the BATCH that accepted it, 0 for none yet, or
// that they refuse it. Who posts and who answers may both hear of it.
func (c *committer) noted(k int64, batch uint64, err error) error {
	var refused *fsm.Refusal
	if errors.As(err, &refused) {
		c.log.Error("SAMPLE refused: its epoch is in no answer", "epoch", k, "err", err)
		return c.cut(k)
	}
	if err != nil || batch == 0 {
		return err
	}
	return c.store.AcceptSample(k, batch)
}

// seal puts the proofs on the verifiers and signs the SAMPLE. It is stored before anyone sees
// it.
func (c *committer) seal(ctx context.Context, r row) (leaf []byte, err error) {
	deletions := c.deletions.Load()
	waiting, err := c.undecided() // before refresh: what is not among these is in the verifiers' answer
	if err != nil {
		return nil, err
	}
	// Another machine with this gateway's identity may have committed while it had the place
	// at the server: a second record about one epoch would be evidence.
	if err := c.refresh(ctx, placeHolds); err != nil {
		return nil, err
	}
	rec := &record.Sample{Epoch: uint64(r.epoch)}
	c.g.Ledger.View(func(s *fsm.State) { rec.ProofSystem = s.ProofSystem() })
	for _, m := range c.g.patients() { // sorted by pseudonym, as the record is
		if !slices.Contains(r.Patients, m.id) {
			continue
		}
		com, anew, err := c.continued(m, r.epoch)
		if err != nil {
			return nil, err
		}
		rec.Patients = append(rec.Patients, record.Commitment{Patient: m.pseudonym, Commitment: com.Value, Proof: blobDigest(com.Proof), ProofSize: uint64(len(com.Proof))})
		if anew || com.Previous == 0 && signedBefore(waiting, r.epoch, m.id) {
			rec.Anew = append(rec.Anew, m.pseudonym)
		}
		last, err := c.lastRecorded(m, com)
		if err != nil {
			return nil, err
		}
		rec.Beatless = append(rec.Beatless, uint8(r.epoch-last))
	}
	if len(rec.Patients) != len(r.Patients) { // a POLICY has taken one away
		return nil, errMoved
	}
	if slices.Max(rec.Beatless) == 0 {
		rec.Beatless = nil
	}
	if rec.Idle, err = c.isIdleAfter(r.epoch); err != nil {
		return nil, err
	}
	if err := c.putProofs(ctx, r); err != nil {
		return nil, err
	}
	if err := c.takeIn(ctx); err != nil { // the SAMPLE before it may have been refused meanwhile
		return nil, err
	}
	if rec.Previous, err = c.previous(r.epoch); err != nil {
		return nil, err
	}
	if err := c.checkUnchanged(ctx, r, deletions); err != nil {
		return nil, err
	}
	if leaf, err = record.Seal(c.g.origin, c.g.Signer, rec); err != nil {
		return nil, err
	}
	return leaf, c.store.SealSample(r.epoch, leaf)
}

// checkUnchanged is the last step before a SAMPLE is signed, because a signed one that verifiers
// refuse costs all its patients the epoch. It returns errMoved if rows were deleted meanwhile, or if
// the newest POLICY takes a patient away: after an outage this copy of the ledger may be behind.
func (c *committer) checkUnchanged(ctx context.Context, r row, deletions uint64) error {
	if err := c.g.CatchUp(ctx); err != nil {
		return err
	}
	if c.deletions.Load() != deletions || slices.ContainsFunc(r.Patients, func(id string) bool { return !c.g.isAssigned(id) }) {
		return errMoved
	}
	return nil
}

// putProofs has verifiers keep the proofs that a SAMPLE names, as far as they can be read.
func (c *committer) putProofs(ctx context.Context, r row) error {
	eg, ctx := errgroup.WithContext(ctx)
	eg.SetLimit(proofUploads)
	for _, id := range r.Patients {
		eg.Go(func() error {
			com, _, err := c.store.Commitment(id, r.epoch)
			if store.IsUnreadable(err) || err == nil && com.Proof == nil { // taken back or accepted meanwhile
				return nil
			}
			if err != nil {
				return err
			}
			digest := blobDigest(com.Proof)
			return c.g.writes.PutBlob(ctx, digest[:], com.Proof)
		})
	}
	if err := eg.Wait(); err != nil {
		return fmt.Errorf("put proofs of epoch %d: %w", r.epoch, err)
	}
	return nil
}

// continued is a patient's commitment of epoch k, if it starts where the ledger's chain ends;
// errMoved if not. anew says that her chain begins again with it.
func (c *committer) continued(m member, k int64) (com store.Commitment, anew bool, err error) {
	com, ok, err := c.store.Commitment(m.id, k)
	before, _, unread := c.store.Newest(m.id, k)
	if err = errors.Join(err, unread); store.IsUnreadable(err) {
		return com, false, errMoved
	}
	other := int64(c.elsewhere(m.id).Epoch)
	if err == nil && (!ok || com.Previous != before.Epoch || k <= other || before.Epoch != 0 && before.Epoch <= other) {
		err = errMoved
	}
	return com, other != 0 && com.Previous == 0, err
}

// previous is the epoch of the SAMPLE that one of epoch k follows, 0 for none.
func (c *committer) previous(k int64) (uint64, error) {
	newest := int64(c.said().last)
	err := c.store.Samples(newest, func(e int64, sm store.Sample) error {
		if e < k && sm.Status != store.SampleProven && sm.Status < store.SampleRejected {
			newest = e
		}
		return nil
	})
	return uint64(newest), err
}

// judge notes what the newest BATCH has decided. If none comes for a while, everything that waits
// is posted again: verifiers have it in memory, and may have been restarted.
func (c *committer) judge(ctx context.Context) error {
	if c.newestBatch() > c.taken.Load() {
		try, cancel := context.WithTimeout(ctx, batchTime)
		defer cancel()
		if err := c.takeIn(try); err != nil && try.Err() == nil {
			return err
		}
		c.shown = time.Now()
	} else if time.Since(c.shown) >= reoffer {
		c.posted.Store(0)
	}
	return ctx.Err()
}

func (c *committer) newestBatch() (leaf uint64) {
	c.g.Ledger.View(func(s *fsm.State) { leaf = s.LastBatch() })
	return leaf
}

// takeIn returns once this store has what was accepted through the newest BATCH in its copy
// of the ledger, which does not say that itself: verifiers do. A question takes what was
// accepted before it, and verifiers judge by that.
func (c *committer) takeIn(ctx context.Context) error {
	at := c.newestBatch()
	for wait := time.Duration(0); c.taken.Load() < at; {
		sure, err := c.askSamples(ctx)
		switch {
		case err != nil:
			return err
		case sure:
			c.taken.Store(at)
		case !pause(ctx, &wait):
			return fmt.Errorf("too few verifiers say what the BATCH of leaf %d has accepted: %w", at, ctx.Err())
		}
	}
	return nil
}

// askSamples shows verifiers those that are signed and not decided here, the oldest first, until
// one waits for a BATCH: those behind it do so, too. sure is false if too few verifiers say so.
func (c *committer) askSamples(ctx context.Context) (sure bool, err error) {
	waiting, err := c.undecided()
	if err != nil {
		return false, err
	}
	for _, r := range waiting {
		if r.Status == store.SampleProven {
			continue
		}
		if r.epoch > c.posted.Load() { // it may not have left yet
			if err := c.g.Link.Claim(ctx); err != nil {
				return false, err
			}
		}
		batch, sure, refused := c.g.writes.Offer(ctx, r.Leaf)
		if refused == nil && batch == 0 {
			return sure, nil
		}
		if err := c.noted(r.epoch, batch, refused); err != nil || refused != nil {
			return false, err // what is behind a refused one has fallen with it: look again
		}
	}
	return true, nil
}
