package verifier

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/wire"
)

// tallySeen is when this verifier saw the newest TALLY.
func (b *inbox) tallySeen(q *fsm.Query) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.seen) < len(q.Tallies) {
		b.seen = append(b.seen, b.v.Now())
	}
	return b.seen[len(q.Tallies)-1]
}

// end proposes the end of a question once all shares are in, or their time is over:
// query step Q8.
func (p *tallier) end(ctx context.Context, box *inbox, q *fsm.Query, log *slog.Logger) error {
	box.readAgain(ctx)
	reopen := box.tallySeen(q).Add(part(q, reopenAfter))
	since, _ := box.complete()
	good, bad := box.sharesOf(q)
	body := &record.EndBody{QueryID: q.ID, Tally: q.Newest().Leaf, Outcome: q.OpenedWith(q.Newest().Gateways)}
	switch {
	case len(bad) > 0:
		body.Outcome, body.Shares = record.OutcomeShareInvalid, bad
	case len(good) == len(q.Newest().Servers):
		body.Shares = good
	case box.passed(sharesEnd):
		body.Outcome, since = record.OutcomeShareMissing, box.at(sharesEnd)
	default:
		p.look(ctx, box, q)
		if len(q.Tallies) == 1 && !p.v.Now().Before(reopen) && p.turn(q, reopen) {
			return p.reopen(ctx, box, q, log)
		}
		return nil
	}
	if !p.turn(q, since) {
		return nil
	}
	if err := p.post(ctx, q, body); err != nil {
		return err
	}
	log.Info("question ended", "step", "Q8", "outcome", body.Outcome.String(), "participants", q.Participants())
	return nil
}

// reopen has others open the sum in the place of silent servers, if there are any: it is part
// of query step Q7.
func (p *tallier) reopen(ctx context.Context, box *inbox, q *fsm.Query, log *slog.Logger) error {
	body := *q.Newest().TallyBody
	body.Attempt, body.Servers = record.AttemptReissue, box.openers(q)
	if slices.Equal(body.Servers, q.Newest().Servers) {
		return nil
	}
	log.Warn("opening again without silent servers", "step", "Q7", "servers", fmt.Sprint(body.Servers))
	return p.open(ctx, q, body)
}

// approveReissue lets others open the same sum if this verifier has waited for the first ones
// as well. Step compares the rest with the first TALLY.
func (b *inbox) approveReissue(ctx context.Context, by string, q *fsm.Query, t *record.TallyBody) error {
	if len(q.Tallies) != 1 || b.v.Now().Before(b.tallySeen(q).Add(part(q, reopenAfter))) {
		return wire.NewError(wire.CodePhase, "the servers of the first TALLY have time left, or there is none")
	}
	if b.checkOpeners(q, t.Servers) == nil {
		return nil
	}
	b.gatherFrom(ctx, by) // the proposer may have shares that have not arrived here
	return b.checkOpeners(q, t.Servers)
}

// approveEnd holds another verifier's end of a question to what is known here; nil if it may
// be signed.
func (v *Verifier) approveEnd(ctx context.Context, by string, b *record.EndBody) error {
	q, box, err := v.await(ctx, b.QueryID, func(_ *fsm.State, q *fsm.Query) bool {
		return b.Tally == 0 || q.Newest() != nil && q.Newest().Leaf >= b.Tally
	})
	if err != nil {
		return err
	}
	newest := uint64(0)
	if q.Newest() != nil {
		newest = q.Newest().Leaf
	}
	switch {
	case b.Tally != newest: // the proposer could keep the approval until a later TALLY
		return wire.NewError(wire.CodeStale, "END names the TALLY of leaf %d, the newest here is leaf %d", b.Tally, newest)
	case q.Newest() != nil:
		if !box.agrees(q, b) { // what is missing here is there
			box.gather(ctx)
		}
		if !box.agrees(q, b) {
			return wire.NewError(wire.CodePhase, "this verifier has other shares, or waits for some")
		}
		return nil
	case b.List == record.Hash{}:
		if b.Outcome != record.OutcomeNoVerdicts || !box.passed(tallyEnd) {
			return wire.NewError(wire.CodePhase, "the question has time left")
		}
		return nil
	}
	c, err := box.concludeOf(ctx, by, b.List)
	if err != nil {
		return err
	}
	if c.why.Opened() && !q.Course() || c.why != b.Outcome || c.near != b.Near {
		return wire.NewError(wire.CodePhase, "the answers end the question otherwise here: %s", c.why)
	}
	return v.keepConclusion(c)
}

// agrees reports whether the shares that are here give the end that was proposed.
func (b *inbox) agrees(q *fsm.Query, e *record.EndBody) bool {
	switch e.Outcome {
	case record.OutcomeShareInvalid:
		return len(e.Shares) > 0 && b.has(q, e.Shares, false)
	case record.OutcomeShareMissing:
		good, _ := b.sharesOf(q)
		return len(good) < len(q.Newest().Servers) && b.passed(sharesEnd)
	}
	return e.Outcome.Opened() && b.has(q, e.Shares, true)
}
