package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/roles/querier"
	"statnet/roles/querier/report"
)

const (
	roundEvery = 15 * time.Minute // of the regular rounds; see interval.go for the others
	window     = time.Hour        // longer than a round, so that it has the beginnings of the events that end in one
	maxGap     = 24 * time.Hour

	// roundDelay is how long after the end of its window a round begins. The margin allows for other clocks.
	roundDelay = querier.EpochDelay + 5*time.Second

	repeatAfter    = time.Minute // of a regular round that has failed
	unwatchedAfter = 45 * time.Minute
)

// rhythm is the observer of a querier.
type rhythm struct {
	id      string
	every   time.Duration // roundEvery, or epoch for interim rounds as well
	log     *slog.Logger
	cluster func() *config.Cluster
	query   func(ctx context.Context, patients []string, from, to time.Time) (report.Trends, error) // called concurrently
	knownAF func() map[string]bool

	failedAt time.Time // when the last regular round began that failed at its first attempt
	lagging  []string  // of that round; a repeat would only spend their budget
	repeated time.Time // the end of the window with which that round was repeated; zero until then
}

// windowEnd returns the end of the window to query.
func (r *rhythm) windowEnd(now time.Time) time.Time { return now.Add(-roundDelay).Truncate(r.every) }

// round returns the end of the window to query, and a later time once a failed round is to be repeated.
func (r *rhythm) round(last, now time.Time) time.Time {
	end := r.windowEnd(now)
	switch lastEnd := last.Truncate(epoch); {
	case lastEnd.After(end) && !lastEnd.After(now.Add(-roundDelay)):
		return last // an interim round before the option was removed; an older window would look like a clock that was set back
	case r.isRepeat(now):
		return end.Add(repeatAfter)
	}
	return end
}

// isRepeat reports whether the round at a time repeats a failed one. If that has outlasted its epoch, the repeat takes
// the place of an interim round.
func (r *rhythm) isRepeat(now time.Time) bool {
	end := r.windowEnd(now)
	isOver := !r.repeated.IsZero() && !r.repeated.Equal(end)
	return !isOver && isSameQuarter(r.windowEnd(r.failedAt), end) && now.Sub(r.failedAt) >= repeatAfter
}

// observe returns an error unless every patient whom the watch may query has a current result.
func (r *rhythm) observe(ctx context.Context, s *state, now time.Time) (_ news, err error) {
	cluster, end, repeat := r.cluster(), r.windowEnd(now), r.isRepeat(now)
	interim := !repeat && r.isInterim(s.Round, end)
	groups := querier.DividePatients(cluster, r.id, false)
	s.Patients = enrol(s.Patients, cluster.Admitted(), querier.PatientsOf(groups), end)
	selected := selectPatients(cluster, groups, s.Patients)
	noInterim := r.markNoInterim(cluster, slices.Concat(selected...), s.Patients)
	queried := selected
	if interim {
		queried = selectInterim(selected, s.Patients, end)
	}
	t := &trendRound{query: r.query, patients: s.Patients, knownAF: r.knownAF(), end: end}
	t.queryGroups(queried, func(group *trendRound, ids []string) {
		if repeat {
			group.queryAgain(ctx, slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(r.lagging, id) }))
		} else {
			group.queryAll(ctx, ids)
		}
	})
	err = t.check(slices.Concat(selected...))
	if len(selected) == 0 {
		err = cmp.Or(checkPolicy(cluster, r.id), errors.New("the policy leaves no patient to watch"))
	}
	switch {
	case repeat:
		r.repeated = end
	case err != nil && !interim:
		r.failedAt, r.lagging, r.repeated = now, t.lagging, time.Time{}
	}
	findings, unwatched := takeNews(s.Patients, end, now)
	urgent := slices.Concat(describeFindings(findings), r.describeUnwatched(unwatched))
	return news{slices.Concat(urgent, describeSkipped(t.skipped), describeNoInterim(noInterim)), len(urgent) > 0}, err
}

// takeNews counts the patients who have a finding that is due, and by cause those who are newly unwatched. It notes that they are told.
func takeNews(patients map[string]*patient, end, now time.Time) (findings int, unwatched map[cause]int) {
	unwatched = map[cause]int{}
	for _, p := range patients {
		if p.takeDue(end) { // windows end at exact intervals, unlike the times at which rounds finish
			findings++
		}
		c := p.causeAt(now)
		if !p.isTold(c) {
			unwatched[c]++
		}
		p.Unwatched, p.Cause = c != watched, c
	}
	return findings, unwatched
}

// enrol returns the entries of the patients who are admitted now. named are those whom the querier may watch.
func enrol(before map[string]*patient, admitted, named []string, end time.Time) map[string]*patient {
	after := map[string]*patient{}
	for _, id := range slices.Concat(admitted, named) {
		p := cmp.Or(before[id], &patient{})
		switch {
		case !slices.Contains(named, id):
			p.Since = time.Time{}
		case !p.isNamed(), p.SeenUntil.After(end): // she is new, or the clock was set back
			p.Since, p.SeenUntil, p.Unwatched = end, end.Add(-window), false
		}
		after[id] = p
	}
	return after
}

func (p *patient) isNamed() bool { return !p.Since.IsZero() }

// isCurrent reports whether a patient is judged into the newest 15 minutes of the last regular window that ends by a
// time. Its last epochs may be late.
func (p *patient) isCurrent(end time.Time) bool {
	return p.SeenUntil.After(end.Truncate(roundEvery).Add(-roundEvery))
}

// isAnswered reports whether the last round that queried a patient has brought her a current result. That she is
// current does not show it, because an interim round may have made her so.
func (p *patient) isAnswered(end time.Time) bool {
	hasAdvanced := p.SeenUntil.After(p.seenBefore) || p.SeenUntil.Equal(end)
	return hasAdvanced && p.isCurrent(end)
}

// cause says why a patient is not watched. The state stores these names.
type cause string

const (
	watched     cause = "watched"
	noGrant     cause = "no_grant"
	smallBudget cause = "small_budget"
	coarseGrain cause = "coarse_grain"
	budgetSpent cause = "budget_spent"
	noResult    cause = "no_result"
)

// causeAt returns why a patient is not watched at a time, or else watched.
func (p *patient) causeAt(now time.Time) cause {
	switch {
	case !p.isNamed():
		return noGrant
	case p.SmallBudget:
		return smallBudget
	case p.CoarseGrain:
		return coarseGrain
	case p.BudgetSpent:
		return budgetSpent
	case now.Sub(latest(p.Since, p.SeenUntil)) >= unwatchedAfter:
		return noResult
	}
	return watched
}

// isTold reports whether a notice has said that a patient is not watched for a cause. A state without Cause
// stands for any cause.
func (p *patient) isTold(c cause) bool { return p.Unwatched && cmp.Or(p.Cause, c) == c }

func (r *rhythm) summarise(s *state, now time.Time) news {
	recorded, other, noInterim, causes := 0, 0, 0, map[cause]int{}
	for _, p := range s.Patients {
		c := p.causeAt(now)
		causes[c]++
		if p.Recorded && c == watched {
			recorded++
		}
		if p.OtherEvents {
			other++
		}
		if p.NoInterim {
			noInterim++
		}
		p.OtherEvents = false
	}
	text := fmt.Sprintf("%d of %s had a reliable heart rate in the last hour with a result. Since the last summary, %d had events that need no notice.",
		recorded, cli.Count(len(s.Patients), "patient"), other)
	unwatched := r.describeUnwatched(causes)
	return news{slices.Concat([]string{text}, unwatched, describeNoInterim(noInterim)), len(unwatched) > 0}
}

func describeFindings(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{subject(n, "has", "have") + " a new finding. Open Today and repeat the query. Notices come late and miss events."}
}

// describeUnwatched returns a sentence for each cause, given its number of patients.
func (r *rhythm) describeUnwatched(causes map[cause]int) (out []string) {
	if n := causes[noResult]; n > 0 {
		out = append(out, subject(n, "has", "have")+" not been watched for 45 min or more, because no result arrives. Tell the operator.")
	}
	if n := causes[noGrant]; n > 0 {
		out = append(out, fmt.Sprintf("%s not watched, for lack of a grant to %s. Tell the operator.", subject(n, "is", "are"), r.id))
	}
	if n := causes[smallBudget]; n > 0 {
		out = append(out, fmt.Sprintf("%s not watched, because a rule of the policy has a budget under %d. Tell the operator.", subject(n, "is", "are"), config.LeastWatchBudget))
	}
	if n := causes[coarseGrain]; n > 0 {
		out = append(out, fmt.Sprintf("%s not watched, because a rule for %s has a grain over 5 min. Tell the operator.", subject(n, "is", "are"), r.id))
	}
	if n := causes[budgetSpent]; n > 0 {
		out = append(out, subject(n, "is", "are")+" not watched, because today's budget of queries is spent. Tell the operator.")
	}
	return out
}

func describeSkipped(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{subject(n, "is", "are") + " watched again, but not all of the time in between was seen. Query it on the dashboard."}
}

func subject(n int, singular, plural string) string {
	if n == 1 {
		return "1 patient " + singular
	}
	return fmt.Sprintf("%d patients %s", n, plural)
}
