package verifier

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/node/queries"
	"statnet/wire"
)

// follow does this verifier's part in every open question.
func (v *Verifier) follow(ctx context.Context) error {
	return queries.Follow(ctx, v.Ledger, v.Log, func(id record.Hash) queries.Worker { return &tallier{v: v, id: id} })
}

// tallier is this verifier's part in one question.
type tallier struct {
	v      *Verifier
	id     record.Hash
	failed bool      // others did not approve: they may know more
	looked time.Time // when it last asked them for what they have
}

// End implements queries.Worker.
func (p *tallier) End(*fsm.Query) { p.v.forget(p.id) }

// Step implements queries.Worker. It returns when the question is closed, or after an error.
func (p *tallier) Step(ctx context.Context, q *fsm.Query, log *slog.Logger) error {
	if !q.Started {
		return nil
	}
	box, err := p.v.inbox(q)
	if err != nil {
		return err
	}
	if _, err := box.asPlanned(ctx); err != nil {
		log.Debug("not known yet whether the question leaves out what it must", "err", err)
	}
	for {
		var size, last uint64
		p.v.Ledger.View(func(s *fsm.State) {
			size, last = s.Size(), s.LastTally()
			q, _ = s.Query(p.id)
		})
		if q == nil || q.Phase == fsm.Closed {
			return nil
		}
		act, news := p.tally, box.news()
		if q.Newest() != nil {
			act = p.end
		}
		if err := act(ctx, box, q, log); err != nil && !p.moved(last) {
			return err
		}
		if err := p.v.grown(ctx, size, headStart(q)/2, news); err != nil {
			return err
		}
	}
}

// grown is queries.Grown, which ends also when there is news.
func (v *Verifier) grown(ctx context.Context, size uint64, idle time.Duration, news <-chan struct{}) error {
	var watch sync.WaitGroup
	defer watch.Wait() // or it might take news that are meant for the next call
	wait, cancel := context.WithCancel(ctx)
	defer cancel()
	watch.Go(func() {
		select {
		case <-news:
			cancel()
		case <-wait.Done():
		}
	})
	err := queries.Grown(wait, v.Ledger, size, idle)
	if ctx.Err() == nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// moved reports whether another verifier was faster: the question is closed, or there is a TALLY
// behind the last one, maybe of another question.
func (p *tallier) moved(last uint64) (yes bool) {
	p.v.Ledger.View(func(s *fsm.State) {
		q := s.Look(p.id)
		yes = q == nil || q.Phase == fsm.Closed || s.LastTally() != last
	})
	return yes
}

// turn reports whether it is this verifier's turn to do what has been due since a time: the
// first one's at once, each next one's if those before it are silent.
func (p *tallier) turn(q *fsm.Query, since time.Time) bool {
	place := max(slices.Index(q.Turns(), p.v.Signer.Path()), 0)
	return p.v.Now().Sub(since) >= time.Duration(place)*headStart(q)
}

// look takes what the other verifiers have if nothing has come for a while.
func (p *tallier) look(ctx context.Context, box *inbox, q *fsm.Query) {
	since, _ := box.complete()
	if p.looked.After(since) {
		since = p.looked
	}
	if now := p.v.Now(); now.Sub(since) >= max(headStart(q)/2, part(q, lookShare)) {
		p.looked = now
		box.gather(ctx)
	}
}

// tally proposes the sum once all gateways have answered, or have had their time:
// query step Q6.
func (p *tallier) tally(ctx context.Context, box *inbox, q *fsm.Query, log *slog.Logger) error {
	if p.v.upgradeDue() {
		return p.expire(ctx, box, q)
	}
	since, all := box.complete()
	over := box.passed(answersEnd)
	if over && !all {
		since = box.at(answersEnd)
	}
	if since.IsZero() || !p.turn(q, since) {
		return nil
	}
	if !all && !over {
		p.look(ctx, box, q) // a gateway may have reached the others only
		return nil
	}
	if !all || p.failed {
		box.gather(ctx)
	}
	c, err := p.propose(ctx, box, q)
	if p.failed = err != nil; !p.failed {
		log.Info("answers added up", "step", "Q6", "gateways", c.body.Gateways, "asked", len(q.Asked), "outcome", c.why.String())
		return nil
	}
	if !box.passed(tallyEnd) {
		return fmt.Errorf("answers not accepted yet: %w", err)
	}
	return errors.Join(err, p.post(ctx, q, &record.EndBody{QueryID: q.ID, Outcome: record.OutcomeNoVerdicts}))
}

// propose has a quorum approve what this verifier makes of the answers, and posts it: a TALLY,
// or an END with the list that shows why there is none.
func (p *tallier) propose(ctx context.Context, box *inbox, q *fsm.Query) (*conclusion, error) {
	list, lines, err := box.list()
	if err != nil {
		return nil, err
	}
	c, err := box.conclude(ctx, list, lines)
	if err == nil {
		err = p.v.keepConclusion(c)
	}
	if err != nil {
		return nil, err
	}
	if !c.why.Opened() || c.sum == nil {
		return c, p.post(ctx, q, &record.EndBody{QueryID: q.ID, Outcome: c.why, List: c.body.List, Near: c.near})
	}
	c.body.Servers = box.openers(q)
	return c, p.open(ctx, q, c.body)
}

// open has a quorum approve a TALLY, and posts it.
func (p *tallier) open(ctx context.Context, q *fsm.Query, b record.TallyBody) error {
	return p.v.agree(ctx, part(q, agreeFor), b, func(a []record.Approval) record.Payload { return &record.Tally{Body: b, Approvals: a} })
}

// post has a quorum approve the end of a question, and posts it.
func (p *tallier) post(ctx context.Context, q *fsm.Query, b *record.EndBody) error {
	return p.v.agree(ctx, part(q, agreeFor), *b, func(a []record.Approval) record.Payload { return &record.End{Body: *b, Approvals: a} })
}

// approveTally holds another verifier's sum to what was handed in here; nil if it may be
// signed.
func (v *Verifier) approveTally(ctx context.Context, by string, b *record.TallyBody) error {
	q, box, err := v.await(ctx, b.QueryID, func(s *fsm.State, _ *fsm.Query) bool { return s.LastTally() >= b.Newest })
	if err != nil {
		return err
	}
	if b.Attempt == record.AttemptReissue {
		return box.approveReissue(ctx, by, q, b)
	}
	if q.Newest() != nil {
		return wire.NewError(wire.CodeLate, "the question has a TALLY")
	}
	if err := box.checkOpeners(q, b.Servers); err != nil {
		return err
	}
	c, err := box.concludeOf(ctx, by, b.List)
	if err != nil {
		return err
	}
	c.body.Servers = b.Servers
	if !c.why.Opened() || !c.body.Same(*b) {
		return wire.NewError(wire.CodePhase, "the answers give another sum here, or may not be opened: %s", c.why)
	}
	return v.keepConclusion(c)
}

// concludeOf makes up this verifier's own mind about another one's list. What it lacks it
// fetches from there, what the list leaves out must be missing for a reason.
func (b *inbox) concludeOf(ctx context.Context, by string, digest record.Hash) (*conclusion, error) {
	list, lines, err := b.read(ctx, digest, by)
	if err != nil {
		return nil, err
	}
	if err := b.checkExclusions(ctx, by, lines); err != nil {
		return nil, err
	}
	c, err := b.conclude(ctx, list, lines)
	if err != nil {
		return nil, wire.NewError(wire.CodePhase, "%v", err)
	}
	return c, nil
}
