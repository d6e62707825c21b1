package gateway

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/gateway/intake"
	"statnet/store"
)

const (
	// lateCloseWait is how long after its end an epoch is looked for that no patch
	// has closed yet: what comes over the radio may be seconds late.
	lateCloseWait = 2 * time.Minute

	// silentPatchWait is how long after its end an epoch waits for a patch that is
	// silent. Then it is closed without: one patch must not keep the others'
	// heartbeats from being committed before the ledger calls them late.
	silentPatchWait = 10 * time.Minute

	// sampleAge is how long after its end the ledger takes an epoch's SAMPLE.
	sampleAge = 7 * 24 * time.Hour
)

// prove commits to the oldest epoch that is not committed, or says when to look for one again.
func (c *committer) prove(ctx context.Context) (wait time.Duration, err error) {
	k, ids, err := c.next()
	if err != nil {
		return 0, err
	}
	if len(ids) == 0 {
		return c.untilNextEpoch()
	}
	if ok, err := c.complete(k); err != nil || !ok {
		return epochPoll, err
	}
	if k, ids, err = c.next(); err != nil { // now it is final whose it is
		return 0, err
	}
	return 0, c.proveEpoch(ctx, k, ids)
}

// next is the oldest closed epoch behind the newest SAMPLE, and whose it is. Nobody's:
// there is none yet.
func (c *committer) next() (k int64, ids []member, err error) {
	c.mu.Lock()
	if c.rewind {
		clear(c.skipped)
		c.rewind = false
	}
	c.mu.Unlock()
	newest, err := c.store.LastSample()
	if err != nil {
		return 0, nil, err
	}
	for _, m := range c.g.patients() {
		e, ok, err := c.nextOf(m, newest)
		switch {
		case store.IsUnreadable(err):
			c.giveUp(m, err)
		case err != nil:
			return 0, nil, fmt.Errorf("look for epochs to commit: %w", m.fault(err))
		case !ok || len(ids) > 0 && e > k:
		case len(ids) == 0 || e < k:
			k, ids = e, []member{m}
		default:
			ids = append(ids, m)
		}
	}
	return k, ids, nil
}

// nextOf is the patient's first closed epoch that is not committed, behind the newest SAMPLE:
// there is one an epoch, and each names the one before. Within an hour after her last recorded
// commitment every epoch counts, and later only a recorded one.
func (c *committer) nextOf(m member, newest int64) (k int64, ok bool, err error) {
	if c.givenUp(m.id) != nil {
		return 0, false, nil
	}
	before, _, err := c.store.Newest(m.id, newest+1)
	if err != nil {
		return 0, false, err
	}
	k = max(before.Epoch+1, int64(c.elsewhere(m.id).Epoch)+1, c.skipped[m.id], c.since.Load())
	through, err := c.beatlessThrough(m, before)
	if err != nil {
		return 0, false, err
	}
	first := max(k, newest+1)
	if k, ok, err = c.nextRecorded(m, k, newest); err != nil || first > through || ok && k == first {
		return k, ok, err
	}
	closed, err := c.store.ClosedThrough(m.id)
	if store.IsUnreadable(err) { // no further epoch will be closed
		return k, ok, nil
	}
	c.skipped[m.id] = first
	return first, first < closed && !c.g.Config.Clock.Now().Before(endOf(first)), err
}

// nextRecorded returns the patient's first recorded epoch from k on that lies behind the newest SAMPLE.
func (c *committer) nextRecorded(m member, k, newest int64) (_ int64, ok bool, err error) {
	for {
		k, ok, err = c.store.NextEpoch(m.id, k)
		if errors.Is(err, store.ErrPatient) {
			return 0, false, nil // enrolled, but nothing has come yet
		}
		if err == nil {
			c.skipped[m.id] = k
		}
		if err != nil || !ok || k > newest {
			return k, ok, err
		}
		sm, _, err := c.store.Sample(k)
		if err != nil {
			return 0, false, err
		}
		if !slices.Contains(sm.Patients, m.id) { // else it was refused
			c.log.Warn("heartbeats came after their epoch's SAMPLE: they are in no answer", "patient", hex.EncodeToString(m.pseudonym[:]), "epoch", k)
		}
		k++
	}
}

// complete reports whether no patient can still add to epoch k. A patch that is
// silent for too long loses it.
func (c *committer) complete(k int64) (bool, error) {
	open, err := c.g.unclosed(c.g.patients(), k)
	if err != nil || c.g.Config.Clock.Now().Sub(endOf(k)) <= silentPatchWait {
		return len(open) == 0, err
	}
	if slices.ContainsFunc(open, func(m member) bool { return c.g.collector.Importing(m.id) }) {
		return false, nil // a history that was added to the running gateway is not silent
	}
	for _, m := range open {
		c.log.Warn("epoch closed without a silent patch", "patient", hex.EncodeToString(m.pseudonym[:]), "epoch", k)
		if err := c.store.CloseEpochs(m.id, k+1); err != nil {
			return false, err
		}
	}
	return true, nil
}

// proveEpoch commits to epoch k for the given patients. One whose proof fails is left out
// and named; the others go on.
func (c *committer) proveEpoch(ctx context.Context, k int64, members []member) error {
	if c.g.Config.Clock.Now().Sub(endOf(k)) > sampleAge {
		return c.tooOld(k, members)
	}
	start := time.Now()
	made := map[string]store.Commitment{}
	for _, m := range members {
		com, ok, err := c.commitEpoch(ctx, m, k)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, errChainLost):
			c.giveUp(m, err)
			continue
		case err != nil:
			c.log.Error("epoch not committed", "patient", hex.EncodeToString(m.pseudonym[:]), "epoch", k, "err", err)
		}
		if ok {
			made[m.id] = com
		} else {
			c.skipped[m.id] = k + 1
		}
	}
	if len(made) == 0 {
		return nil
	}
	if err := c.save(k, made); err != nil {
		return err
	}
	c.log.Debug("epoch proven", "epoch", k, "patients", len(made), "ms", time.Since(start).Milliseconds())
	return nil
}

// giveUp goes on without a patient who cannot be committed any more.
func (c *committer) giveUp(m member, why error) {
	c.log.Error("patient can no longer be committed", "patient", hex.EncodeToString(m.pseudonym[:]), "err", why)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost[m.id] = why
}

// givenUp is why a patient is not committed any more, nil if she is.
func (c *committer) givenUp(patient string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost[patient]
}

// save stores an epoch's commitments, unless epochs before it were taken back since it was
// chosen: they would be passed over for good.
func (c *committer) save(k int64, made map[string]store.Commitment) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rewind {
		return nil // look again
	}
	return c.store.Commit(k, made)
}

// useKeys gets the keys that the ledger wants now; ok is false if nobody has them yet.
func (c *committer) useKeys(ctx context.Context) (ok bool, err error) {
	var manifest record.Hash
	c.g.Ledger.View(func(s *fsm.State) { manifest, c.system = s.Manifest(), s.ProofSystem() })
	if manifest == c.keys {
		return true, nil
	}
	err = c.g.LoadKeys(ctx, manifest)
	c.g.setbacks.noProvingKeys.Store(err != nil)
	if err != nil {
		c.log.Warn("no keys for proofs yet, will try again", "err", err)
		return false, ctx.Err()
	}
	before := c.keys
	c.keys = manifest
	waiting, err := c.undecided()
	i := slices.IndexFunc(waiting, func(r row) bool { return r.Status == store.SampleProven })
	if err == nil && i >= 0 && before != (record.Hash{}) {
		err = c.cut(waiting[i].epoch) // made with the keys of before, and not signed yet
	}
	return true, err
}

// tooOld passes over epochs that the ledger would refuse.
func (c *committer) tooOld(k int64, members []member) error {
	oldest := c.g.Config.Clock.Now().Add(-sampleAge).Unix()/record.WindowGrain + 1
	for _, m := range members {
		c.log.Warn("heartbeats older than 7 days are in no answer: the ledger takes no SAMPLE about them",
			"patient", hex.EncodeToString(m.pseudonym[:]), "from_epoch", k, "to_epoch", oldest)
		c.skipped[m.id] = oldest
	}
	return nil
}

// untilNextEpoch is the time until the current epoch can be closed: the detector
// must have named its last beat. While a running patch has not closed the epoch
// before, that one is looked at again.
func (c *committer) untilNextEpoch() (time.Duration, error) {
	now := c.g.Config.Clock.Now()
	const margin = intake.Delay + 2*time.Second
	k := now.Add(-margin).Unix() / record.WindowGrain
	next := max(endOf(k).Add(margin).Sub(now), time.Second)
	if now.Sub(endOf(k-1)) > lateCloseWait {
		return next, nil
	}
	open, err := c.g.unclosed(c.g.patients(), k-1)
	if len(open) > 0 {
		next = min(next, epochPoll)
	}
	return next, err
}
