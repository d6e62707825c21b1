package querier

import (
	"context"
	"errors"
	"fmt"

	"statnet/chain/record"
	"statnet/roles/querier/failure"
)

// A query can take several attempts. An attempt that is not decrypted costs no budget.
//
//	first attempt ─too_close─▶ retry, planned from the first one's answers
//	      ▲                      │ fails, too
//	      └── another verifier ──┘ at most f times, as the plans may have been false

// attempts remembers the earlier attempts of one query.
type attempts struct {
	last    record.Hash // the newest attempt that was stored
	failed  map[planKey]error
	suspect bool // a false plan could explain the failure of the current round

	uncounted []string // ids of the gateways that lack the sums of all intervals
}

// planKey identifies what a verifier decides about a query. Honest verifiers return equal plans,
// so an attempt whose plan has failed already is not sent again.
type planKey struct {
	after           record.Hash
	params, without string
}

func planKeyOf(rec *record.Query) planKey {
	return planKey{rec.After, string(rec.Params), fmt.Sprint(rec.Without)}
}

// runWindow runs a query about one window, in as many attempts as can help.
func (q *Querier) runWindow(ctx context.Context, ask Request) (*Result, error) {
	ask = q.waitForBacklog(ctx, ask)
	ask.attempts = &attempts{failed: map[planKey]error{}}
	for round := 0; ; round++ {
		ask.attempts.suspect = false
		a, err := q.attemptAndRetry(ctx, ask)
		refused := failure.ClassOf(err) == failure.Refused || errors.Is(err, failure.ErrNoResult)
		if !ask.attempts.suspect || !refused || round >= q.Cluster.F() {
			return a, err
		}
		q.Log.Debug("planning again with another verifier", "step", "Q1", "reason", err)
		q.Verifiers.RotatePlanner()
	}
}

// attemptAndRetry sends the query, and sends it again if its answers show what must be suppressed.
func (q *Querier) attemptAndRetry(ctx context.Context, ask Request) (*Result, error) {
	a, err := q.runAttempt(ctx, ask)
	if again, ok := errors.AsType[*retryError](err); ok {
		ask.after = again.after
		return q.runAttempt(ctx, ask)
	}
	return a, err
}

// runOnce registers one QUERY, waits for its END and decrypts the result.
func (q *Querier) runOnce(ctx context.Context, ask Request) (*Result, error) {
	clock := newStopwatch(q.Now)
	asked, err := q.register(ctx, ask)
	if err != nil {
		return nil, err
	}
	defer asked.key.destroy()
	clock.lap("register")
	if err := q.waitForEnd(ctx, asked, ask.Timeout+closeGrace); err != nil {
		return nil, err
	}
	clock.lap("answer")
	a, err := q.verifyAndDecrypt(ctx, asked, clock)
	if errors.Is(err, failure.ErrNoResult) && uncountedIn(err) == nil { // that casts no doubt on the plan
		ask.attempts.noteFailure(asked.draftQuery, q.lookUp(asked.id).Outcome, err)
	}
	return a, err
}

// noteFailure records an attempt that ended without a result. Verifiers end a query with a false
// plan as too_close, unless the plan has left too little data to get that far.
func (t *attempts) noteFailure(p *draftQuery, outcome record.Outcome, err error) {
	tooLittle := outcome == record.OutcomeCohortTooSmall || outcome == record.OutcomeNoAnswers
	trimmed := len(p.record.Without) > 0 || p.ask.Spec.Closed
	t.failed[planKeyOf(p.record)] = err
	t.suspect = t.suspect || outcome == record.OutcomeTooClose || tooLittle && trimmed
}

// earlierFailure returns the error of an earlier attempt with the same plan, or nil.
func (t *attempts) earlierFailure(rec *record.Query) error {
	err := t.failed[planKeyOf(rec)]
	t.suspect = t.suspect || err != nil
	return err
}

// linkAttempt stores that a new attempt replaces the one before, which is then no failure to report.
func (q *Querier) linkAttempt(t *attempts, id record.Hash) error {
	before := t.last
	if t.last = id; before == (record.Hash{}) {
		return nil
	}
	return q.storeFile(before, repeatedName, fmt.Appendf(nil, "%x", id))
}

// lastAttempt returns the attempt that has replaced k in the end, or k itself.
func (q *Querier) lastAttempt(k StoredQuery) StoredQuery {
	for seen := (map[record.Hash]bool{k.ID: true}); k.Repeated() && !seen[k.repeatedAs]; seen[k.ID] = true {
		next, err := q.LoadQuery(k.repeatedAs)
		if err != nil {
			break // its directory was deleted
		}
		k = next
	}
	return k
}

// Repeated reports whether a later attempt of the same query has replaced this one.
func (k StoredQuery) Repeated() bool { return k.repeatedAs != record.Hash{} }
