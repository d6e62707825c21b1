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

// A chain of commitments can only be continued by who can open its last one. After a
// lost disk, or when a POLICY has brought a patient from another gateway, her chain
// begins anew, behind the last epoch that the ledger has of her. What was committed
// before is in no answer any more.

// errOldStore reports a store that does not know what its gateway has signed.
var errOldStore = errors.New("gateway.db is an old copy: the ledger has a later record of this gateway")

// accepted is what verifiers say that they have accepted of this gateway.
type accepted struct {
	at        time.Time           // when they said so; zero: they must be asked again
	policy    uint64              // leaf of the POLICY that was in force then
	deletions uint64              // the committer's count then
	batch     uint64              // leaf of the newest BATCH then
	handover  time.Time           // until then every BATCH outdates this; see handoverTime
	last      uint64              // epoch of the newest SAMPLE
	elsewhere map[string]fsm.Link // by patient: the newest commitment, if it is not in this store
}

const (
	// anyAge accepts what verifiers have said since the newest POLICY.
	anyAge = time.Duration(math.MaxInt64)

	// placeHolds is how soon another machine can have this one's place at the server, and
	// this one have it again: see wire.Link.Claim.
	placeHolds = time.Minute

	// handoverTime is how long after a POLICY or a deletion a SAMPLE that was signed before it may
	// still be accepted and move a patient's chain: that of her former gateway, or of her deleted rows.
	handoverTime = 15 * time.Minute

	// unknownLeaf stands for the BATCH of a commitment that this store has not: verifiers do not
	// say which one it was.
	unknownLeaf = 1
)

func (c *committer) said() accepted {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ledger
}

// elsewhere is the ledger's newest commitment of a patient that this store cannot open, the
// zero Link for none.
func (c *committer) elsewhere(patient string) fsm.Link { return c.said().elsewhere[patient] }

// refresh asks verifiers what they have accepted, unless they have said so since the newest
// POLICY, which may have given this gateway a patient, and not longer ago than age. It waits
// until enough of them answer: while some are away heartbeats are recorded all the same.
func (c *committer) refresh(ctx context.Context, age time.Duration) error {
	before := c.said()
	now := accepted{elsewhere: map[string]fsm.Link{}, deletions: c.deletions.Load(), handover: before.handover}
	c.g.Ledger.View(func(s *fsm.State) { now.policy, now.batch = s.Policy().Leaf, s.LastBatch() })
	switch {
	case before.policy != now.policy || before.deletions != now.deletions:
		now.handover = time.Now().Add(handoverTime)
	case before.batch != now.batch && before.at.Before(before.handover):
	case !before.at.IsZero() && time.Since(before.at) < age:
		return nil
	}
	patients := c.g.patients()
	last, newest, err := c.ask(ctx, patients)
	if err != nil {
		return err
	}
	if last > before.last {
		err = c.sameStore(int64(last))
	}
	for i, m := range patients {
		if err == nil {
			now.elsewhere[m.id], err = c.notHere(m, newest[i], last)
		}
	}
	now.last, now.at = last, time.Now()
	if err != nil { // they must be asked again
		now = before
		now.at = time.Time{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ledger = now
	return err
}

// ask has verifiers say what they have accepted, however long that takes.
func (c *committer) ask(ctx context.Context, members []member) (last uint64, newest []Committed, err error) {
	var patients [][]byte
	for _, m := range members {
		patients = append(patients, m.pseudonym[:])
	}
	for wait := time.Duration(0); ; {
		if last, newest, err = c.g.Committed(ctx, patients); err == nil {
			return last, newest, nil
		}
		c.log.Debug("not known yet what was accepted", "err", err)
		if !pause(ctx, &wait) {
			return 0, nil, ctx.Err()
		}
	}
}

// notHere is a patient's newest commitment if this store cannot open it, else the zero Link.
// It was made by this gateway with a store that is lost, or by another one.
func (c *committer) notHere(m member, newest Committed, last uint64) (l fsm.Link, err error) {
	if newest.Epoch == 0 || len(newest.Commitment) != 32 {
		return l, nil
	}
	own, ok, err := c.store.Commitment(m.id, int64(newest.Epoch))
	if store.IsUnreadable(err) || ok && bytes.Equal(own.Value, newest.Commitment) {
		return l, nil // it is here, perhaps of no use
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

var errStop = errors.New("seen enough")

// lostThrough is the last epoch that this gateway had committed to before its store began, 0
// for none: the first SAMPLE in it names that one. last counts as long as there is none.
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

// sameStore reports a store that lacks the gateway's newest accepted SAMPLE, that of an epoch.
// One that has none so old is new, and begins now.
func (c *committer) sameStore(epoch int64) error {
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
