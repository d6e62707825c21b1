package querier

import (
	"context"
	"errors"
	"fmt"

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
	if !ask.Spec.OffersAll() || !fsm.AllIntervals.IsKnown() {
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
		return ask
	}
	ask.Spec, rec.Params = spec, trial.Params
	return ask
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
