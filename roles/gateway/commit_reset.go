package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/store"
)

// Continuing a commitment chain requires the opening of its last commitment. If the disk was
// lost, or a POLICY moved the patient here from another gateway, the chain is reset and restarts
// after the patient's last epoch on the ledger. Earlier commitments then appear in no answer.

// errOldStore means that the store lacks a SAMPLE that this gateway has signed.
var errOldStore = errors.New("gateway.db is an old copy: the ledger has a later record of this gateway")

// accepted is the verifiers' report of this gateway's accepted commitments.
type accepted struct {
	at           time.Time           // time of the report; zero forces a refresh
	policy       uint64              // leaf of the POLICY in force at that time
	deletions    uint64              // committer.deletions at that time
	batch        uint64              // leaf of the newest BATCH at that time
	handover     time.Time           // until this time every new BATCH forces a refresh; see handoverTime
	last         uint64              // epoch of the newest SAMPLE
	foreignHeads map[string]fsm.Link // by patient: the newest commitment, if this store cannot open it
}

const (
	// anyAge makes refresh accept any report obtained since the newest POLICY.
	anyAge = time.Duration(math.MaxInt64)

	// claimLifetime is the shortest time in which another machine can take over this gateway's
	// link to the server and lose it again; see [wire.Link.Claim].
	claimLifetime = time.Minute

	// handoverTime is how long after a POLICY or a deletion a SAMPLE signed before it may still
	// be accepted and advance a patient's chain. Such a SAMPLE comes from the patient's former
	// gateway or from the deleted rows.
	handoverTime = 15 * time.Minute

	// unknownLeaf stands in for the BATCH of a foreign commitment, which verifiers do not
	// report.
	unknownLeaf = 1
)

func (c *committer) lastReport() accepted {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.report
}

// foreignHead returns the patient's newest commitment on the ledger if this store cannot open
// it, and otherwise the zero Link.
func (c *committer) foreignHead(patient string) fsm.Link { return c.lastReport().foreignHeads[patient] }

// refresh updates the verifiers' report if it is older than age or predates the newest POLICY,
// which may have assigned a new patient. A deletion, or a BATCH during a handover, also forces
// an update. It blocks until a quorum replies; recording continues meanwhile.
func (c *committer) refresh(ctx context.Context, age time.Duration) error {
	before := c.lastReport()
	now := accepted{foreignHeads: map[string]fsm.Link{}, deletions: c.deletions.Load(), handover: before.handover}
	c.g.Ledger.View(func(s *fsm.State) { now.policy, now.batch = s.Policy().Leaf, s.LastBatch() })
	switch {
	case before.policy != now.policy || before.deletions != now.deletions:
		now.handover = time.Now().Add(handoverTime)
	case before.batch != now.batch && before.at.Before(before.handover):
	case !before.at.IsZero() && time.Since(before.at) < age:
		return nil
	}
	patients := c.g.patients()
	last, newest, err := c.fetchHeads(ctx, patients)
	if err != nil {
		return err
	}
	if last > before.last {
		err = c.checkStoreCurrent(int64(last))
	}
	for i, m := range patients {
		if err == nil {
			now.foreignHeads[m.id], err = c.headIfForeign(m, newest[i], last)
		}
	}
	now.last, now.at = last, time.Now()
	if err != nil { // force another refresh
		now = before
		now.at = time.Time{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.report = now
	return err
}

// fetchHeads asks the verifiers for the newest accepted SAMPLE and each patient's newest
// commitment, retrying until ctx is done.
func (c *committer) fetchHeads(ctx context.Context, members []member) (last uint64, newest []Committed, err error) {
	var patients [][]byte
	for _, m := range members {
		patients = append(patients, m.pseudonym[:])
	}
	for wait := time.Duration(0); ; {
		if last, newest, err = c.g.Committed(ctx, patients); err == nil {
			return last, newest, nil
		}
		c.log.Debug("cannot fetch the accepted commitments yet", "err", err)
		if !backOff(ctx, &wait) {
			return 0, nil, ctx.Err()
		}
	}
}

// headIfForeign returns newest as a Link if this store cannot open it, and otherwise the zero
// Link. A foreign commitment comes from another gateway, or from a store that this one has lost.
func (c *committer) headIfForeign(m member, newest Committed, last uint64) (l fsm.Link, err error) {
	if newest.Epoch == 0 || len(newest.Commitment) != 32 {
		return l, nil
	}
	own, ok, err := c.store.Commitment(m.id, int64(newest.Epoch))
	if store.IsUnreadable(err) || ok && bytes.Equal(own.Value, newest.Commitment) {
		return l, nil // the row exists, although it may be damaged
	}
	if err != nil && !errors.Is(err, store.ErrPatient) {
		return l, err
	}
	l = fsm.Link{Epoch: newest.Epoch, Leaf: unknownLeaf, Commitment: record.Hash(newest.Commitment)}
	lost, err := c.lostThrough(last)
	if l.Epoch <= lost {
		l.By = c.g.path
	}
	return l, err
}

var errStop = errors.New("stop iteration")

// lostThrough returns the last epoch that this gateway committed before its store was created,
// or 0. The store's first signed SAMPLE names that epoch; until there is one, the result is
// last.
func (c *committer) lostThrough(last uint64) (uint64, error) {
	err := c.store.Samples(0, func(_ int64, sm store.Sample) error {
		s := recordOf(sm)
		if s == nil {
			return nil // not signed yet
		}
		last = s.Previous
		return errStop
	})
	if errors.Is(err, errStop) {
		err = nil
	}
	return last, err
}

// checkStoreCurrent returns errOldStore if the store lacks the gateway's newest accepted SAMPLE,
// which is that of epoch. A store without any SAMPLE that old counts as new, and commits only
// from its first SAMPLE, or from now.
func (c *committer) checkStoreCurrent(epoch int64) error {
	first := c.g.Config.Clock.Now().Unix() / record.WindowGrain
	err := c.store.Samples(0, func(k int64, _ store.Sample) error { first = k; return errStop })
	if err != nil && !errors.Is(err, errStop) {
		return err
	}
	if first > epoch {
		c.since.Store(first)
		c.log.Warn("gateway.db is new, and this gateway has committed before: what was recorded before now is in no answer", "last_epoch", epoch)
		return nil
	}
	if sm, ok, err := c.store.Sample(epoch); err != nil || !ok || sm.Status < store.SampleSealed {
		return errors.Join(err, fmt.Errorf("epoch %d: %w", epoch, errOldStore))
	}
	return nil
}
