package notify

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"statnet/chain/record"
	"statnet/roles/querier/failure"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// parallelGroups is how many groups are queried at once. A round's notice waits for all of them, and each group with a
// patient at an unresponsive gateway takes half of [queryTimeout]. A gateway answers eight queries at once, the doctors' too.
const parallelGroups = 4

// errBudgetSpent is the error of a query that has no result because a gateway has declined for a patient's budget.
var errBudgetSpent = errors.New("a patient's daily budget is spent")

// isBudgetSpent reports whether a querier's error is of that kind.
func isBudgetSpent(err error) bool {
	failed, ok := errors.AsType[*failure.Error](err)
	if !ok {
		return false
	}
	k, _ := failed.Kind.(failure.NoResult)
	return slices.ContainsFunc(k.Excluded, func(e record.Excluded) bool { return e.Code == record.DeclinedBudget.Exclusion() })
}

// trendRound runs the queries of one round, and judges their results. One patient can make a whole query fail, or her
// gateway's whole answer, so a repeated round divides the patients. How it does that never depends on a finding.
type trendRound struct {
	query    func(ctx context.Context, patients []string, from, to time.Time) (report.Trends, error)
	patients map[string]*patient
	knownAF  map[string]bool
	end      time.Time

	back     map[string]time.Time // of patients with a gap before the last hour: until when that hour is complete
	lagging  []string             // patients whose gateway has lacked their data for more than a round
	skipped  int                  // patients with time that stays unseen
	failures []error
}

// queryGroups calls query for each group of patients with trends of its own, and collects their outcomes in t. No
// patient may be in two groups, because the calls run concurrently.
func (t *trendRound) queryGroups(groups [][]string, query func(group *trendRound, ids []string)) {
	var eg errgroup.Group
	eg.SetLimit(parallelGroups)
	outcomes := make([]*trendRound, len(groups))
	for i, ids := range groups {
		outcomes[i] = &trendRound{query: t.query, patients: t.patients, knownAF: t.knownAF, end: t.end, back: map[string]time.Time{}}
		eg.Go(func() error {
			query(outcomes[i], ids)
			return nil
		})
	}
	_ = eg.Wait() // the failures are in the outcomes
	for _, group := range outcomes {
		t.lagging = append(t.lagging, group.lagging...)
		t.skipped += group.skipped
		t.failures = append(t.failures, group.failures...)
	}
}

// queryAll queries the last hour of some patients, and then the gap of those whose gateway is back after a longer time.
func (t *trendRound) queryAll(ctx context.Context, ids []string) {
	for _, id := range ids {
		t.patients[id].seenBefore = t.patients[id].SeenUntil
	}
	spent, others := t.splitByBudget(ids)
	t.queryHour(ctx, others)
	t.queryHour(ctx, spent) // apart, lest their gateways decline for the others
	t.queryGap(ctx, slices.Sorted(maps.Keys(t.back)))
}

// queryAgain queries what queryAll has not got. It gives up a gap that fails again.
func (t *trendRound) queryAgain(ctx context.Context, ids []string) {
	_, others := t.splitByBudget(t.unanswered(ids))
	t.queryHalves(ctx, others)
	for _, id := range slices.Sorted(maps.Keys(t.back)) {
		t.queryGap(ctx, []string{id})
	}
	for id, until := range t.back {
		t.skipped++
		t.patients[id].advance(until)
	}
}

// queryHalves queries two halves of some patients, and then divides each half's unanswered patients again. It stops
// when both halves fail for another reason than a budget, because no single patient is then the cause.
func (t *trendRound) queryHalves(ctx context.Context, ids []string) {
	if len(ids) == 0 {
		return
	}
	halves, declined := slices.Collect(slices.Chunk(ids, (len(ids)+1)/2)), false
	for _, half := range halves {
		declined = t.queryHour(ctx, half) || declined
	}
	if !declined && len(t.unanswered(ids)) == len(ids) {
		return
	}
	for _, half := range halves {
		if len(half) > 1 {
			t.queryHalves(ctx, t.unanswered(half))
		}
	}
}

// queryHour queries and judges the last hour of some patients. It reports whether a gateway has declined for a budget.
func (t *trendRound) queryHour(ctx context.Context, ids []string) (anyDeclined bool) {
	if len(ids) == 0 {
		return false
	}
	from := t.end.Add(-window)
	trends, err := t.query(ctx, ids, from, t.end)
	if err != nil {
		t.failures = append(t.failures, fmt.Errorf("query the last hour: %w", err))
	}
	for _, id := range ids {
		p := t.patients[id]
		trend, found := trendOf(trends, id)
		declined := errors.Is(err, errBudgetSpent) || trend.Summary.Missing == record.DeclinedBudget.Exclusion().String()
		if len(ids) == 1 || !declined { // a gateway does not say whose budget it is
			p.BudgetSpent = declined
		}
		anyDeclined = anyDeclined || declined
		if !found {
			continue
		}
		c := trend.Unpack()
		p.Recorded = slices.ContainsFunc(c.FiveMinutes, stat.FiveMinutes.HasReliableRate)
		p.judge(c, t.end, t.knownAF[strings.ToLower(id)])
		switch until := completeUntil(c, latest(p.SeenUntil, from), t.end); {
		case !p.SeenUntil.Before(from):
			p.advance(until)
		case until.After(from):
			t.back[id] = until
			continue
		}
		if isAbsent := len(c.Absences) > 0 && !declined; isAbsent && !p.isCurrent(t.end.Add(-roundEvery)) {
			t.lagging = append(t.lagging, id)
		}
	}
	return anyDeclined
}

// queryGap queries the time that some patients lack, at most a day, and removes from back those who are answered.
// What their trends still lack is given up.
func (t *trendRound) queryGap(ctx context.Context, ids []string) {
	if len(ids) == 0 {
		return
	}
	from, lastHour := t.end, t.end.Add(-window)
	for _, id := range ids {
		if since := t.patients[id].SeenUntil.Add(-roundEvery).Truncate(roundEvery); since.Before(from) {
			from = since
		}
	}
	from = latest(from, t.end.Add(-maxGap))
	trends, err := t.query(ctx, ids, from, t.end)
	if err != nil {
		t.failures = append(t.failures, fmt.Errorf("query the time that was missing: %w", err))
	}
	for _, id := range ids {
		trend, found := trendOf(trends, id)
		if !found {
			continue
		}
		p, c := t.patients[id], trend.Unpack()
		if !completeUntil(c, lastHour, t.end).After(lastHour) { // her gateway is away again
			continue
		}
		p.judge(c, t.end, t.knownAF[strings.ToLower(id)])
		if p.SeenUntil.Before(from) || completeUntil(c, p.SeenUntil, t.end).Before(t.back[id]) {
			t.skipped++
		}
		p.advance(t.back[id])
		delete(t.back, id)
	}
}

func trendOf(all report.Trends, id string) (c report.Trend, found bool) {
	i := slices.IndexFunc(all, func(c report.Trend) bool { return c.Summary.Patient == id })
	if i < 0 {
		return c, false
	}
	return all[i], true
}

// splitByBudget separates the patients whose budget is known to be spent from the others.
func (t *trendRound) splitByBudget(ids []string) (spent, others []string) {
	for _, id := range ids {
		if t.patients[id].BudgetSpent {
			spent = append(spent, id)
		} else {
			others = append(others, id)
		}
	}
	return spent, others
}

// unanswered returns those of some patients whose last hour has not come.
func (t *trendRound) unanswered(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		_, isBack := t.back[id]
		return isBack || t.patients[id].isAnswered(t.end)
	})
}

// check returns an error unless each of some patients has a current result.
func (t *trendRound) check(ids []string) error {
	lacking := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return t.patients[id].isAnswered(t.end) })
	if len(lacking) == 0 {
		return nil
	}
	err := errors.Join(fmt.Errorf("%s no current result", subject(len(lacking), "has", "have")), errors.Join(t.failures...))
	err = withoutNames(err, slices.Collect(maps.Keys(t.patients))) // a refusal can name patients who were not queried
	if len(lacking) < len(ids) {
		return fmt.Errorf("%w: %w", errPartial, err)
	}
	return err
}
