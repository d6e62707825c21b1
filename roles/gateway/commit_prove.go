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
	// lateCloseWait is how long after its end the committer polls for an epoch that no patch has
	// closed yet. Bluetooth data can arrive seconds late.
	lateCloseWait = 2 * time.Minute

	// silentPatchWait is how long after its end an epoch waits for an unresponsive patch before
	// it is closed without it. One patch must not delay the other patients' commitments until
	// the ledger marks them late.
	silentPatchWait = 10 * time.Minute

	// sampleAge is how long after the end of an epoch the ledger accepts its SAMPLE.
	sampleAge = 7 * 24 * time.Hour
)

// proveNext proves the oldest uncommitted epoch and returns 0, or returns how long to wait if
// none is ready.
func (c *committer) proveNext(ctx context.Context) (wait time.Duration, err error) {
	k, ids, err := c.nextEpoch()
	if err != nil {
		return 0, err
	}
	if len(ids) == 0 {
		return c.untilNextEpoch()
	}
	if ok, err := c.tryComplete(k); err != nil || !ok {
		return epochPoll, err
	}
	if k, ids, err = c.nextEpoch(); err != nil { // the epoch's set of patients is now final
		return 0, err
	}
	return 0, c.proveEpoch(ctx, k, ids)
}

// nextEpoch returns the oldest closed epoch after the newest SAMPLE, and the patients to commit
// in it. ids is empty if there is no such epoch yet.
func (c *committer) nextEpoch() (k int64, ids []member, err error) {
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
		e, ok, err := c.nextEpochOf(m, newest)
		switch {
		case store.IsUnreadable(err):
			c.abandonPatient(m, err)
		case err != nil:
			return 0, nil, fmt.Errorf("find the next epoch to commit: %w", m.wrapError(err))
		case !ok || len(ids) > 0 && e > k:
		case len(ids) == 0 || e < k:
			k, ids = e, []member{m}
		default:
			ids = append(ids, m)
		}
	}
	return k, ids, nil
}

// nextEpochOf returns the patient's first closed, uncommitted epoch after the newest SAMPLE.
// Earlier epochs are excluded because there is one SAMPLE per epoch and each names its
// predecessor. Within an hour of the last recorded commitment every epoch qualifies; after that
// only recorded ones do.
func (c *committer) nextEpochOf(m member, newest int64) (k int64, ok bool, err error) {
	if c.abandonCause(m.id) != nil {
		return 0, false, nil
	}
	before, _, err := c.store.Newest(m.id, newest+1)
	if err != nil {
		return 0, false, err
	}
	k = max(before.Epoch+1, int64(c.foreignHead(m.id).Epoch)+1, c.skipped[m.id], c.since.Load())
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

// nextRecorded returns the patient's first recorded epoch that is at least k and later than
// newest.
func (c *committer) nextRecorded(m member, k, newest int64) (_ int64, ok bool, err error) {
	for {
		k, ok, err = c.store.NextEpoch(m.id, k)
		if errors.Is(err, store.ErrPatient) {
			return 0, false, nil // enrolled, but no data yet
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
		if !slices.Contains(sm.Patients, m.id) { // otherwise the SAMPLE was refused
			c.log.Warn("heartbeats came after their epoch's SAMPLE: they are in no answer", "patient", hex.EncodeToString(m.pseudonym[:]), "epoch", k)
		}
		k++
	}
}

// tryComplete reports whether no patient can still add to epoch k. After silentPatchWait it
// closes the epoch for patients whose patch is unresponsive.
func (c *committer) tryComplete(k int64) (bool, error) {
	open, err := c.g.unclosed(c.g.patients(), k)
	if err != nil || c.g.Config.Clock.Now().Sub(endOf(k)) <= silentPatchWait {
		return len(open) == 0, err
	}
	if slices.ContainsFunc(open, func(m member) bool { return c.g.collector.Importing(m.id) }) {
		return false, nil // wait for an import that was added to the running gateway
	}
	for _, m := range open {
		c.log.Warn("epoch closed without an unresponsive patch", "patient", hex.EncodeToString(m.pseudonym[:]), "epoch", k)
		if err := c.store.CloseEpochs(m.id, k+1); err != nil {
			return false, err
		}
	}
	return true, nil
}

// proveEpoch proves and stores the given patients' commitments for epoch k. A patient whose
// proof fails is logged and omitted.
func (c *committer) proveEpoch(ctx context.Context, k int64, members []member) error {
	if c.g.Config.Clock.Now().Sub(endOf(k)) > sampleAge {
		return c.skipExpired(k, members)
	}
	start := time.Now()
	made := map[string]store.Commitment{}
	for _, m := range members {
		com, ok, err := c.commitEpoch(ctx, m, k)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, errChainLost):
			c.abandonPatient(m, err)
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
	if err := c.saveCommitments(k, made); err != nil {
		return err
	}
	c.log.Debug("epoch proven", "epoch", k, "patients", len(made), "ms", time.Since(start).Milliseconds())
	return nil
}

// abandonPatient stops committing for a patient whose chain cannot be continued.
func (c *committer) abandonPatient(m member, why error) {
	c.log.Error("patient can no longer be committed", "patient", hex.EncodeToString(m.pseudonym[:]), "err", why)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost[m.id] = why
}

// abandonCause returns the error with which a patient was abandoned, or nil.
func (c *committer) abandonCause(patient string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost[patient]
}

// saveCommitments stores an epoch's commitments. It discards them if earlier epochs were
// withdrawn since this one was chosen, because those would otherwise be skipped for good.
func (c *committer) saveCommitments(k int64, made map[string]store.Commitment) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rewind {
		return nil // the caller chooses an epoch again
	}
	return c.store.Commit(k, made)
}

// loadProvingKeys loads the proving keys that the ledger currently names. ok is false if they
// are not available yet.
func (c *committer) loadProvingKeys(ctx context.Context) (ok bool, err error) {
	var manifest record.Hash
	c.g.Ledger.View(func(s *fsm.State) { manifest, c.system = s.Manifest(), s.ProofSystem() })
	if manifest == c.keys {
		return true, nil
	}
	err = c.g.LoadKeys(ctx, manifest)
	c.g.failures.noProvingKeys.Store(err != nil)
	if err != nil {
		c.log.Warn("cannot load the proving keys yet, will retry", "err", err)
		return false, ctx.Err()
	}
	before := c.keys
	c.keys = manifest
	waiting, err := c.undecided()
	i := slices.IndexFunc(waiting, func(r row) bool { return r.Status == store.SampleProven })
	if err == nil && i >= 0 && before != (record.Hash{}) {
		err = c.withdrawFrom(waiting[i].epoch) // proven with the previous keys and not yet signed
	}
	return true, err
}

// skipExpired skips the epochs that the ledger would refuse as too old.
func (c *committer) skipExpired(k int64, members []member) error {
	oldest := c.g.Config.Clock.Now().Add(-sampleAge).Unix()/record.WindowGrain + 1
	for _, m := range members {
		c.log.Warn("heartbeats older than 7 days are in no answer: the ledger takes no SAMPLE about them",
			"patient", hex.EncodeToString(m.pseudonym[:]), "from_epoch", k, "to_epoch", oldest)
		c.skipped[m.id] = oldest
	}
	return nil
}

// untilNextEpoch returns the time until the current epoch can be closed, which includes the
// detector's delay for its last beat. It returns at most epochPoll while a running patch is late
// in closing the previous epoch.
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
