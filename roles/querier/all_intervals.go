package querier

import (
	"context"
	"errors"
	"fmt"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
)

// A variance or standard deviation of RR intervals asks for the sums of all intervals whenever it can
// get them. Otherwise it runs without them, on the same window, and its result gives the reason.

// addAllIntervals adds all=1 to a request and to rec.Params, or else notes in the request why not.
func (q *Querier) addAllIntervals(rec *record.Query, ask Request) Request {
	ask.whyNotAll = ""
	if !ask.Spec.OffersAll() {
		return ask
	}
	if ask.attempts != nil && len(ask.attempts.uncounted) > 0 {
		ask.whyNotAll = report.ListNames(ask.attempts.uncounted) + " did not count them for all of the window"
		return ask
	}
	spec, trial := ask.Spec, *rec
	spec.All = true
	trial.Params = spec.Params()
	if _, err := q.authorise(&trial); err != nil {
		ask.whyNotAll = err.Error()
		if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
			ask.whyNotAll = refusal.Text
		}
		if q.precedesCounting(rec) {
			ask.whyNotAll += "; statnet ecg hrv gives them for a file"
		}
		return ask
	}
	ask.Spec, rec.Params = spec, trial.Params
	return ask
}

// precedesCounting reports whether a query's window begins before gateways counted all intervals.
func (q *Querier) precedesCounting(rec *record.Query) (precedes bool) {
	q.Ledger.View(func(s *fsm.State) { precedes = s.CountsAll() && rec.From < s.AllFrom() })
	return precedes
}

// briefProbe bounds the wait for verifiers' checkpoints in [Querier.catchUpForAll]. A cluster may await
// new proof keys for weeks, during which an unresponsive verifier must not hold up queries.
const briefProbe = 500 * time.Millisecond

// catchUpForAll brings the local ledger copy up to date if that may give a draft all intervals, because
// the copy may predate the new proof keys. It reports whether the ledger counts them.
func (q *Querier) catchUpForAll(ctx context.Context, draft Request) (countsAll bool) {
	if draft.whyNotAll == "" {
		return false
	}
	look := func(s *fsm.State) { countsAll = s.CountsAll() }
	if q.Ledger.View(look); countsAll { // the follower may have advanced since the draft
		return true
	}
	brief, cancel := context.WithTimeout(ctx, briefProbe)
	defer cancel()
	size, _ := q.probeLedger(brief)
	_ = q.waitUntil(ctx, catchUpTimeout, func(s *fsm.State) bool { return s.Size() >= size }) // the query runs without them
	q.Ledger.View(look)
	return countsAll
}

// runAttempt is [Querier.runOnce], and repeats the attempt without all=1 if a gateway lacks those sums.
// Later attempts of the same query do not ask for them again.
func (q *Querier) runAttempt(ctx context.Context, ask Request) (*Result, error) {
	a, err := q.runOnce(ctx, ask)
	uncounted := uncountedIn(err)
	if uncounted == nil {
		return a, err
	}
	ask.attempts.uncounted = uncounted
	return q.runOnce(ctx, ask)
}

// uncountedIn returns the gateways of a [failure.NotCounted], or nil for any other error.
func uncountedIn(err error) []string {
	f, ok := errors.AsType[*failure.Error](err)
	if !ok {
		return nil
	}
	k, _ := f.Kind.(failure.NotCounted)
	return k.Gateways
}

// uncountedGateways returns the ids of the gateways that have declined a query because they lack the
// sums of all intervals. The query's answers must be loaded.
func uncountedGateways(query *fsm.Query) (ids []string) {
	asksForAll := StoredQuery{Record: query.Record}.Spec().All
	if !asksForAll || query.Released() { // it has failed for another reason
		return nil
	}
	for _, path := range query.NotCounted() {
		ids = append(ids, trimRole(path))
	}
	return ids
}

// hidesAll reports whether the sums of all intervals were decrypted, but may describe too few patients.
func (a *Result) hidesAll() bool { return a.Ask.Spec.All && a.Result.AllIntervals == nil }

// whyNotAll returns why a result lacks the figures of all intervals, or "" if that needs no explanation.
func (a *Result) whyNotAll() string {
	if a.hidesAll() && !a.Result.Patients.Hidden() { // the note of a hidden result covers them
		return fmt.Sprintf("they may describe fewer than %d patients", a.Query.Minimum)
	}
	return a.Ask.whyNotAll
}
