package verifier

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/answers"
	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/node/clock"
	"statnet/wire"
)

// inbox returns that of an open question; after a restart with what was handed in before.
func (v *Verifier) inbox(q *fsm.Query) (*inbox, error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if b := v.inboxes[q.ID]; b != nil {
		return b, nil
	}
	b := newInbox(v, q)
	if err := b.restore(); err != nil {
		return nil, err
	}
	v.inboxes[q.ID] = b
	return b, nil
}

// forget drops the inbox of a closed question; what was handed in stays.
func (v *Verifier) forget(id record.Hash) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.inboxes, id)
}

// restore reads back what was judged on an earlier run: an answer is valid unless this
// verifier has objected to it.
func (b *inbox) restore() error {
	ids, err := b.v.Answers.IDs(b.q.ID)
	if err != nil {
		return err
	}
	var own []objection
	for _, id := range ids {
		item, err := b.v.Answers.Get(b.q.ID, id)
		if errors.Is(err, answers.ErrNotFound) {
			continue // others have it
		}
		if err != nil {
			return err
		}
		if o, err := b.readObjection(item.Leaf); err != nil {
			b.recall(id, item.Leaf)
		} else if b.oppose(o.id, o.by, item.Leaf); o.by == b.v.Signer.Path() {
			own = append(own, o)
		}
	}
	for _, o := range own {
		if r := b.find(o.gateway, o.id); r != nil { // after "unavailable" its later verdict is not on disk
			r.code, r.text = o.code, o.code.String()
		}
	}
	return nil
}

// recall takes note of a stored answer, or of a share that must be judged again.
func (b *inbox) recall(id record.Hash, leaf []byte) {
	if e, err := record.Decode(leaf); err == nil && e.Type == record.TypeKeySwitch {
		b.unread = append(b.unread, id)
	}
	gateway, a, err := b.q.ReadAnswer(leaf)
	if err == nil && len(b.replies[gateway]) < maxSigned { // more may have come at once
		b.replies[gateway] = append(b.replies[gateway], &reply{id: id, leaf: leaf, record: a, code: record.CodeValid, early: true})
		b.last = b.v.Now()
	}
}

// handInWait is how long a call may wait for this verifier's ledger.
const handInWait = 3 * time.Second

// await is openQuestion after a little wait for this verifier's ledger to say something of a question,
// whose time has begun; nil: nothing more. Its caller looks whether it does.
func (v *Verifier) await(ctx context.Context, id record.Hash, cond func(*fsm.State, *fsm.Query) bool) (*fsm.Query, *inbox, error) {
	ctx, cancel := context.WithTimeout(ctx, handInWait)
	defer cancel()
	_ = v.Ledger.Until(ctx, func(s *fsm.State) bool {
		q := s.Look(id)
		return q != nil && (q.Phase == fsm.Closed || q.Started && (cond == nil || cond(s, q)))
	})
	return v.openQuestion(id)
}

// openQuestion finds an open question and its inbox.
func (v *Verifier) openQuestion(id record.Hash) (*fsm.Query, *inbox, error) {
	if err := v.updating(); err != nil {
		return nil, nil, err
	}
	var q *fsm.Query
	v.Ledger.View(func(s *fsm.State) { q, _ = s.Query(id) })
	switch {
	case q == nil || !q.Started:
		return nil, nil, refusal(fsm.WrongPhase, "question is not on this verifier's ledger yet")
	case q.Phase == fsm.Closed:
		return nil, nil, refusal(fsm.Late, "question is closed")
	}
	box, err := v.inbox(q)
	return q, box, err
}

// handIn takes an item from the node that signed it: query step Q5. What is here by way of
// others is taken at any time: a quorum of verifiers may be faster than the node's calls.
func (v *Verifier) handIn(ctx context.Context, peer string, item answers.Item) error {
	e, err := record.Decode(item.Leaf)
	if err != nil {
		return refusal(fsm.Malformed, err.Error())
	}
	if e.Signer != peer {
		return refusal(fsm.WrongRole, fmt.Sprintf("%s by %s, handed in by %s", e.Type, e.Signer, peer))
	}
	q, box, err := v.await(ctx, e.QueryID(), nil)
	if err == nil && e.Type == record.TypeAnswer {
		err = v.checkRules(ctx, wire.CodeUnavailable)
	}
	stored := v.Answers.Has(e.QueryID(), item.ID())
	if r, ok := fsm.AsRefusal(err); ok && r.Code == fsm.Late && stored {
		return nil
	}
	if err != nil {
		return err
	}
	if e.Type == record.TypeAnswer && q.Newest() != nil && !stored {
		return refusal(fsm.Late, "the answers are added up")
	}
	return box.receive(ctx, item)
}

// asked takes note of who asks what was handed in for a question: a server that does can open
// its sum.
func (v *Verifier) asked(question record.Hash, peer string) {
	if _, box, err := v.openQuestion(question); err == nil {
		box.mu.Lock()
		defer box.mu.Unlock()
		box.ready[peer] = v.Now()
	}
}

// sweepEvery is the pause between two looks for old answers.
const sweepEvery = time.Hour

// sweepAnswers deletes what was handed in for questions that are long closed.
func (v *Verifier) sweepAnswers(ctx context.Context) error {
	for {
		if !clock.Sleep(ctx, sweepEvery) {
			return ctx.Err()
		}
		if err := v.sweep(); err != nil {
			v.Log.Warn("delete old answers", "err", err)
		}
	}
}

func (v *Verifier) sweep() error {
	ids, err := v.Answers.Questions()
	for _, id := range ids {
		closed, old := false, false
		v.Ledger.View(func(s *fsm.State) {
			q := s.Look(id)
			closed = q == nil || q.Phase == fsm.Closed
			old = q == nil || closed && s.LedgerTime() > int64(q.Record.NotAfter+q.Record.TimeoutMS)+v.KeepAnswers.Milliseconds()
		})
		if closed {
			v.forget(id) // somebody has handed in at its end
		}
		if old {
			err = errors.Join(err, v.Answers.Delete(id))
		}
	}
	return err
}
