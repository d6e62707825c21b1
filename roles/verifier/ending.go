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

// tallySeen returns when this verifier first saw the query's newest TALLY.
func (b *inbox) tallySeen(q *fsm.Query) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.tallyTimes) < len(q.Tallies) {
		b.tallyTimes = append(b.tallyTimes, b.v.Now())
	}
	return b.tallyTimes[len(q.Tallies)-1]
}

// tryEnd proposes the END of a query once all shares have arrived, one is invalid, or their
// deadline has passed. While it waits it may reissue the TALLY. This is query step Q8.
func (p *tallier) tryEnd(ctx context.Context, box *inbox, q *fsm.Query, log *slog.Logger) error {
	box.revalidateShares(ctx)
	reissue := box.tallySeen(q).Add(timeoutPart(q, reissueAfter))
	since, _ := box.progress()
	good, bad := box.sharesOf(q)
	body := &record.EndBody{QueryID: q.ID, Tally: q.LatestTally().Leaf, Outcome: q.DecryptedOutcome(q.LatestTally().Gateways)}
	switch {
	case len(bad) > 0:
		body.Outcome, body.Shares = record.OutcomeShareInvalid, bad
	case len(good) == len(q.LatestTally().Servers):
		body.Shares = good
	case box.passed(sharesEnd):
		body.Outcome, since = record.OutcomeShareMissing, box.deadline(sharesEnd)
	default:
		p.fetchIfIdle(ctx, box, q)
		if len(q.Tallies) == 1 && !p.v.Now().Before(reissue) && p.hasTurn(q, reissue) {
			return p.reissueTally(ctx, box, q, log)
		}
		return nil
	}
	if !p.hasTurn(q, since) {
		return nil
	}
	if err := p.submitEnd(ctx, q, body); err != nil {
		return err
	}
	log.Info("query ended", "step", "Q8", "outcome", body.Outcome.String(), "participants", q.Participants())
	return nil
}

// reissueTally proposes a second TALLY for the same sum, in which other servers replace the
// unresponsive ones. It does nothing if the decryption set would not change. This is part of
// query step Q7.
func (p *tallier) reissueTally(ctx context.Context, box *inbox, q *fsm.Query, log *slog.Logger) error {
	body := *q.LatestTally().TallyBody
	body.Attempt, body.Servers = record.AttemptReissue, box.chooseDecryptionSet(q)
	if slices.Equal(body.Servers, q.LatestTally().Servers) {
		return nil
	}
	log.Warn("retrying threshold decryption without the unresponsive servers", "step", "Q7", "servers", fmt.Sprint(body.Servers))
	return p.submitTally(ctx, q, body)
}

// approveReissue returns nil if this verifier too has waited long enough for the servers of the
// first TALLY and agrees with the new decryption set. [fsm.State.Step] checks that the rest of the
// record equals the first TALLY.
func (b *inbox) approveReissue(ctx context.Context, by string, q *fsm.Query, t *record.TallyBody) error {
	if len(q.Tallies) != 1 || b.v.Now().Before(b.tallySeen(q).Add(timeoutPart(q, reissueAfter))) {
		return wire.NewError(wire.CodePhase, "a second TALLY needs exactly one earlier TALLY whose servers have run out of time")
	}
	if b.checkDecryptionSet(q, t.Servers) == nil {
		return nil
	}
	b.fetchFromPeer(ctx, by) // the proposer may have shares that have not arrived here
	return b.checkDecryptionSet(q, t.Servers)
}

// approveEnd returns nil if this verifier can confirm the outcome in the END that verifier by
// proposes: from the shares if the query has a TALLY, otherwise from the list of answers or, if the
// END names none, from its own clock.
func (v *Verifier) approveEnd(ctx context.Context, by string, b *record.EndBody) error {
	q, box, err := v.awaitQuery(ctx, b.QueryID, func(_ *fsm.State, q *fsm.Query) bool {
		if b.Tally == 0 {
			return true
		}
		return q.LatestTally() != nil && q.LatestTally().Leaf >= b.Tally
	})
	if err != nil {
		return err
	}
	newest := uint64(0)
	if q.LatestTally() != nil {
		newest = q.LatestTally().Leaf
	}
	switch {
	case b.Tally != newest: // the proposer could keep the approval until a later TALLY
		return wire.NewError(wire.CodeStale, "END names the TALLY of leaf %d, the newest here is leaf %d", b.Tally, newest)
	case q.LatestTally() != nil:
		if !box.supportsEnd(q, b) { // the proposer may have shares that have not arrived here
			box.fetchFromPeers(ctx)
		}
		if !box.supportsEnd(q, b) {
			return wire.NewError(wire.CodePhase, "the END does not match this verifier's shares, or their deadline has not passed")
		}
		return nil
	case b.List == record.Hash{}:
		if b.Outcome != record.OutcomeNoVerdicts || !box.passed(tallyEnd) {
			return wire.NewError(wire.CodePhase, "an END without a list of answers is valid only as a timeout, after the deadline")
		}
		return nil
	}
	c, err := box.evaluateProposal(ctx, by, b.List)
	if err != nil {
		return err
	}
	needsTally := c.outcome.Opened() && !q.Trend()
	if needsTally || c.outcome != b.Outcome || c.near != b.Near {
		return wire.NewError(wire.CodePhase, "the END does not match the locally computed outcome: %s", c.outcome)
	}
	return v.storeAggregate(c)
}

// supportsEnd reports whether the shares that this verifier has justify the proposed END.
func (b *inbox) supportsEnd(q *fsm.Query, e *record.EndBody) bool {
	switch e.Outcome {
	case record.OutcomeShareInvalid:
		return len(e.Shares) > 0 && b.hasShares(q, e.Shares, false)
	case record.OutcomeShareMissing:
		good, _ := b.sharesOf(q)
		return len(good) < len(q.LatestTally().Servers) && b.passed(sharesEnd)
	}
	return e.Outcome.Opened() && b.hasShares(q, e.Shares, true)
}
