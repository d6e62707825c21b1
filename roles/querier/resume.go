package querier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
)

// catchUpTimeout is how long the own copy of the ledger may take to reach a question, or
// its end, that others have had for long.
const catchUpTimeout = 30 * time.Second

// Fetch reads the answer to a question that was asked before, as Answer would
// have: the same checks, the same errors. again says whether to repeat what the
// verifiers did; the rest of it is the question's own.
func (q *Querier) Fetch(ctx context.Context, k Kept, again Ask) (*Answer, error) {
	k = q.lastAttempt(k)
	q.sent = k.ID
	a, err := q.withFollower(ctx, func(ctx context.Context) (*Answer, error) { return q.resume(ctx, k, again) })
	q.storeOutcome(Ask{Cohort: k.Record.Cohort, Patients: k.Patients, From: k.From, To: k.To}, a, err)
	return a, err
}

// request is the question as it was asked; it holds no more of it than was kept.
func (k Kept) request() (Ask, error) {
	question, err := stat.ParseQuestion(k.Record.Statistic, k.Record.Params)
	return Ask{Question: question, From: k.From, To: k.To, Cohort: k.Record.Cohort, Patients: k.Patients, Purpose: k.Record.Purpose,
		MinCohort: k.Record.MinCohort, Timeout: time.Duration(k.Record.TimeoutMS) * time.Millisecond, otherPatients: k.otherPatients}, err
}

// Again is the same question about a window of that length that ends now.
func (k Kept) Again(length time.Duration, now time.Time) (Ask, error) {
	ask, err := k.request()
	if err != nil {
		return Ask{}, err
	}
	if len(k.Record.Pseudonyms) > len(k.Patients) {
		return Ask{}, fmt.Errorf("query %s was asked with an older build, which did not keep whom it was about", shortID(k.ID))
	}
	ask.From, ask.To = WindowEndingNow(length, now)
	return ask, nil
}

func (q *Querier) resume(ctx context.Context, k Kept, again Ask) (*Answer, error) {
	clock := newStopwatch(q.Now)
	if err := q.waitForLedger(ctx, 0); err != nil {
		return nil, err
	}
	query, err := q.waitForQuery(ctx, k)
	if err != nil {
		return nil, err
	}
	q.refreshPolicy()
	r, err := q.restoreQuery(k, query.KeyGeneration, again)
	if err != nil {
		return nil, err
	}
	defer r.key.destroy()
	clock.lap("register")
	left := askedAt(k.Record).Add(r.ask.Timeout + closeGrace).Sub(q.Now())
	if err := q.waitForEnd(ctx, r, max(left, catchUpTimeout)); err != nil {
		return nil, err
	}
	clock.lap("answer")
	a, err := q.verifyAndDecrypt(ctx, r, clock)
	if first, ok := errors.AsType[*retryError](err); ok && k.Record.After == (record.Hash{}) {
		return nil, notRetriedError(first)
	}
	if err != nil || r.ask.Question.Statistic != series {
		return a, err
	}
	a.Result, err = stat.Join([]stat.Window{stat.Window(a.Window)}, []*stat.Result{&a.Result})
	return a, err
}

// notRetriedError explains a first attempt that needs a retry, which [Querier.Fetch] does not send.
func notRetriedError(first *retryError) error {
	const next = "ask again: disclosure control then suppresses what it must, or says what to ask instead"
	e, _ := errors.AsType[*cli.Error](first)
	return &cli.Error{Code: e.Code, What: e.What, Cause: e.Cause, Next: next, Err: &Plain{Text: WhyOf(e).What, error: errNoResult}}
}

// State says what became of a question, as far as the own copy of
// the ledger has read.
func (q *Querier) State(k Kept) string {
	if k.Read {
		return "read"
	}
	if k.Repeated() {
		return "repeated as " + shortID(k.repeatedAs)
	}
	state := "not read"
	q.Ledger.View(func(s *fsm.State) {
		query, ok := s.Query(k.ID)
		switch {
		case !ok && expired(s, k):
			state = "no answer: not_registered"
		case ok && query.Phase == fsm.Closed && !query.Outcome.Opened():
			state = "no answer: " + query.Outcome.String()
		}
	})
	return state
}

// expired reports, of a question that is not on the ledger, that it cannot come any
// more: it was refused, or no verifier received it.
func expired(s *fsm.State, k Kept) bool { return s.LedgerTime() >= int64(k.Record.NotAfter) }

// waitForQuery waits until the own copy of the ledger has the question, or has passed
// the time at which it could still come.
func (q *Querier) waitForQuery(ctx context.Context, k Kept) (*fsm.Query, error) {
	var query *fsm.Query
	err := q.waitUntil(ctx, catchUpTimeout, func(s *fsm.State) bool {
		query, _ = s.Query(k.ID)
		return query != nil || expired(s, k)
	})
	what := "query " + shortID(k.ID)
	switch {
	case query != nil:
		return query, nil
	case err == nil:
		return nil, unavailableError(what+" never reached the ledger", errors.New("nobody was asked, and no patient's budget was spent"), "ask again: statnet query --help")
	case ctx.Err() != nil:
		return nil, err
	}
	if up, _ := q.Verifiers.Reachable(ctx); up < q.Cluster.Q() {
		return nil, q.explainUnreachable(ctx, what, err)
	}
	return nil, unavailableError(what+" is not on the ledger", fmt.Errorf("verifiers may still take it until %s",
		time.UnixMilli(int64(k.Record.NotAfter)).UTC().Format(time.RFC3339)), reportCommand(k.ID))
}

// restoreQuery makes of a kept question what submit had.
func (q *Querier) restoreQuery(k Kept, generation uint64, again Ask) (*registeredQuery, error) {
	path := filepath.Join(q.queryDir(k.ID), keyName)
	secret, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the key of the answer, which nobody else has: %w", err)
	}
	key, err := q.restoreKey(stat.Statistic(k.Record.Statistic), generation, secret)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if sha256.Sum256(key.public()) != k.Record.QuerierKey {
		key.destroy()
		return nil, fmt.Errorf("%s is damaged: it is not the key that the question names", path)
	}
	ask, err := k.request()
	if err != nil {
		return nil, err
	}
	ask.Reverify, ask.WithBlobs = again.Reverify, again.WithBlobs
	p := &draftQuery{record: k.Record, ask: ask, key: key, window: Window{int64(k.Record.From), int64(k.Record.To)}, covered: k.covered}
	return &registeredQuery{draftQuery: p, id: k.ID}, nil
}
