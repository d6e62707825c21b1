package verifier

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/node/clock"
	"statnet/wire"
)

// inboxFor returns the inbox of an open query. A new inbox starts with the items that were stored
// before a restart.
func (v *Verifier) inboxFor(q *fsm.Query) (*inbox, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if b := v.inboxes[q.ID]; b != nil {
		return b, nil
	}
	b := newInbox(v, q)
	if err := b.restoreItems(); err != nil {
		return nil, err
	}
	v.inboxes[q.ID] = b
	return b, nil
}

// dropInbox releases the inbox of a closed query. Its items stay on disk.
func (v *Verifier) dropInbox(id record.Hash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.inboxes, id)
}

// restoreItems loads the items stored before a restart. A stored answer is valid unless this
// verifier's objection to it is stored too.
func (b *inbox) restoreItems() error {
	ids, err := b.v.Answers.IDs(b.q.ID)
	if err != nil {
		return err
	}
	var own []objection
	for _, id := range ids {
		item, err := b.v.Answers.Get(b.q.ID, id)
		if errors.Is(err, answers.ErrNotFound) {
			continue // damaged here; other verifiers have a copy
		}
		if err != nil {
			return err
		}
		if o, err := b.readObjection(item.Leaf); err != nil {
			b.restoreItem(id, item.Leaf)
		} else if b.recordObjection(o.id, o.by, item.Leaf); o.by == b.v.Signer.Path() {
			own = append(own, o)
		}
	}
	for _, o := range own {
		if r := b.findReply(o.gateway, o.id); r != nil { // a verdict that followed CodeUnavailable is not on disk
			r.code, r.text = o.code, o.code.String()
		}
	}
	return nil
}

// restoreItem records a stored answer as valid, or queues a stored share for validation.
func (b *inbox) restoreItem(id record.Hash, leaf []byte) {
	if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeKeySwitch {
		b.uncheckedShares = append(b.uncheckedShares, id)
	}
	gateway, a, err := b.q.ReadAnswer(leaf)
	if err == nil && len(b.replies[gateway]) < maxPerSigner { // concurrent submissions may have stored more
		b.replies[gateway] = append(b.replies[gateway], &reply{id: id, leaf: leaf, record: a, code: record.CodeValid, onTime: true})
		b.last = b.v.Now()
	}
}

// ledgerWait is how long a call may wait for this verifier's ledger to catch up.
const ledgerWait = 3 * time.Second

// awaitQuery is [Verifier.findOpenQuery] after waiting up to ledgerWait for the query to start and
// to satisfy cond, which may be nil. A timeout is not an error, so the caller must check its
// condition again.
func (v *Verifier) awaitQuery(ctx context.Context, id record.Hash, cond func(*fsm.State, *fsm.Query) bool) (*fsm.Query, *inbox, error) {
	ctx, cancel := context.WithTimeout(ctx, ledgerWait)
	defer cancel()
	_ = v.Ledger.Until(ctx, func(s *fsm.State) bool {
		q := s.PeekQuery(id)
		switch {
		case q == nil:
			return false
		case q.Phase == fsm.Closed:
			return true
		case !q.Started:
			return false
		}
		return cond == nil || cond(s, q)
	})
	return v.findOpenQuery(id)
}

// findOpenQuery returns a query and its inbox, or a refusal unless the query has started and is
// open.
func (v *Verifier) findOpenQuery(id record.Hash) (*fsm.Query, *inbox, error) {
	if err := v.checkActive(); err != nil {
		return nil, nil, err
	}
	var q *fsm.Query
	v.Ledger.View(func(s *fsm.State) { q, _ = s.Query(id) })
	switch {
	case q == nil || !q.Started:
		return nil, nil, refusal(fsm.WrongPhase, "query is not on this verifier's ledger yet")
	case q.Phase == fsm.Closed:
		return nil, nil, refusal(fsm.Late, "query is closed")
	}
	box, err := v.inboxFor(q)
	return q, box, err
}

// submitItem receives an answer or share from the node that signed it: query step Q5. An item that
// is already stored is never refused as late, because a quorum may have fetched it from each other
// and moved on before the node's own call arrives.
func (v *Verifier) submitItem(ctx context.Context, peer string, item answers.Item) error {
	e, err := record.Decode(item.Leaf)
	if err != nil {
		return refusal(fsm.Malformed, err.Error())
	}
	if e.Signer != peer {
		return refusal(fsm.WrongRole, fmt.Sprintf("%s is signed by %s but was submitted by %s", e.Type, e.Signer, peer))
	}
	q, box, err := v.awaitQuery(ctx, e.QueryID(), nil)
	if err == nil && e.Type == record.TypeAnswer {
		err = v.checkNotPaused(ctx, wire.CodeUnavailable)
	}
	stored := v.Answers.Has(e.QueryID(), item.ID())
	if r, ok := fsm.AsRefusal(err); ok && r.Code == fsm.Late && stored {
		return nil
	}
	if err != nil {
		return err
	}
	if e.Type == record.TypeAnswer && q.LatestTally() != nil && !stored {
		return refusal(fsm.Late, "the answers have already been aggregated")
	}
	return box.receiveDecoded(ctx, e, item)
}

// markReady records that peer has requested the items of a query. A server that does so is ready to
// take part in threshold decryption.
func (v *Verifier) markReady(query record.Hash, peer string) {
	if _, box, err := v.findOpenQuery(query); err == nil {
		box.mu.Lock()
		defer box.mu.Unlock()
		box.ready[peer] = v.Now()
	}
}

// sweepEvery is the interval at which expired items are deleted.
const sweepEvery = time.Hour

// sweepAnswers periodically deletes the items of closed queries whose retention has expired.
func (v *Verifier) sweepAnswers(ctx context.Context) error {
	for {
		if !clock.Sleep(ctx, sweepEvery) {
			return ctx.Err()
		}
		if err := v.deleteExpiredAnswers(); err != nil {
			v.Log.Warn("cannot delete expired answers", "err", err)
		}
	}
}

func (v *Verifier) deleteExpiredAnswers() error {
	ids, err := v.Answers.Queries()
	for _, id := range ids {
		closed, old := false, false
		v.Ledger.View(func(s *fsm.State) {
			q := s.PeekQuery(id)
			closed = q == nil || q.Phase == fsm.Closed
			expired := q == nil || s.LedgerTime() > int64(q.Record.NotAfter+q.Record.TimeoutMS)+v.KeepAnswers.Milliseconds()
			old = closed && expired
		})
		if closed {
			v.dropInbox(id) // a submission may have recreated the inbox as the query closed
		}
		if old {
			err = errors.Join(err, v.Answers.Delete(id))
		}
	}
	return err
}
