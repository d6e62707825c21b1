package querier

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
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

// A patient in pure bigeminy has no accepted interval, so the sums do not count her. An individual-level
// answer with all intervals includes her nevertheless, and an audited one only if she has a pause.

// computeResult is [computeStatistic], but takes the number of patients of a result with all intervals
// from the ledger. That number meets the minimum only if the query is not audited.
func computeResult(spec stat.Spec, sums stat.Sums, query *fsm.Query) (stat.Result, error) {
	includesBigeminy, patients := spec.All && !query.Audited(), query.Participants()
	met := *query
	if includesBigeminy && patients >= query.Minimum {
		met.Minimum = 1
	}
	result, err := computeStatistic(spec, sums, &met)
	if result.AllIntervals == nil {
		return result, err
	}
	result.Patients.Count = patients
	if sums.Patients > 0 { // otherwise a note says that there are no accepted beats
		result.OnlyInAll = countOnlyInAll(summedPatients(query), sums.Patients)
	}
	return result, err
}

// countOnlyInAll bounds the number of patients without an accepted interval. The sums tell only how many
// of their occurrences have one, and a patient with several segments may occur several times.
func countOnlyInAll(occurrences []record.Pseudonym, withAccepted uint64) (n stat.Bounds) {
	occurs := map[record.Pseudonym]uint64{}
	for _, p := range occurrences {
		occurs[p]++
	}
	patients, rest := uint64(len(occurs)), uint64(len(occurrences))
	n.Least = patients - min(patients, withAccepted)
	for _, times := range slices.Sorted(maps.Values(occurs)) {
		if rest -= times; rest >= withAccepted {
			n.Most++
		}
	}
	return n
}

// mayOmitBigeminy reports whether an audited result with all intervals lacks a patient or a stay whose
// gateway has read its sums. It depends only on the ledger.
func (a *Result) mayOmitBigeminy() bool {
	if !a.Ask.Spec.All || !a.Query.Audited() {
		return false
	}
	for gateway, answer := range a.Query.Answers {
		included := answer.Record.AllPatients()
		isOmitted := func(x fsm.Segment) bool { return !slices.Contains(included, x.Patient) }
		hasRead := !answer.Record.Declined() || answer.Record.Outcome == record.DeclinedNoData
		if hasRead && slices.ContainsFunc(a.Query.SegmentsAt(gateway), isOmitted) {
			return true
		}
	}
	return false
}
