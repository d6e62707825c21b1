package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"statnet/config"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/roles/querier"
)

const (
	roundEvery = 15 * time.Minute
	window     = time.Hour // longer than a round, so that it has the beginnings of the events that end in one
	maxGap     = 24 * time.Hour

	// roundDelay is how long after the end of its window a round begins. The margin allows for other clocks.
	roundDelay = querier.EpochDelay + 5*time.Second

	unwatchedAfter = 45 * time.Minute
)

// rhythm is the observer of a querier.
type rhythm struct {
	id      string
	cluster func() *config.Cluster
	query   func(ctx context.Context, patients []string, from, to time.Time) (report.Courses, error)
	knownAF func() map[string]bool
}

// round returns the end of the window to query.
func (*rhythm) round(now time.Time) time.Time { return now.Add(-roundDelay).Truncate(roundEvery) }

func (r *rhythm) observe(ctx context.Context, s *state, now time.Time) (sentences []string, err error) {
	cluster, end := r.cluster(), r.round(now)
	rule, _ := querier.TrendRule(cluster, r.id)
	s.Patients = enrol(s.Patients, admitted(cluster), rule.Patients, end)
	skipped := 0
	if err = checkPolicy(cluster, r.id); err == nil {
		skipped, err = r.queryAll(ctx, s.Patients, rule.Patients, end)
	}
	findings, unseen, unnamed := 0, 0, 0
	for _, p := range s.Patients {
		if p.takeDue(end) { // rounds are exactly 15 minutes apart, unlike the times at which they finish
			findings++
		}
		unwatched := p.isUnwatched(now)
		switch {
		case !unwatched || p.Unwatched:
		case !p.isNamed():
			unnamed++
		default:
			unseen++
		}
		p.Unwatched = unwatched
	}
	return slices.Concat(describeFindings(findings), r.describeUnwatched(unseen, unnamed), describeSkipped(skipped)), err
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

func (p *patient) isUnwatched(now time.Time) bool {
	return !p.isNamed() || now.Sub(latest(p.Since, p.SeenUntil)) >= unwatchedAfter
}

// queryAll queries the last hour of all patients, and then the gap of those whose gateway is back after a longer time.
// It returns the number of patients with time that stays unseen.
func (r *rhythm) queryAll(ctx context.Context, patients map[string]*patient, named []string, end time.Time) (skipped int, err error) {
	from, knownAF := end.Add(-window), r.knownAF()
	courses, err := r.query(ctx, named, from, end)
	if err != nil {
		return 0, fmt.Errorf("query the last hour: %w", err)
	}
	back := map[string]time.Time{} // until when their hour is complete
	for c := range courses.Unpacked() {
		p := patients[c.Patient]
		if p == nil {
			continue
		}
		p.judge(c, end, knownAF[strings.ToLower(c.Patient)])
		switch until := completeUntil(c, latest(p.SeenUntil, from), end); {
		case !p.SeenUntil.Before(from):
			p.advance(until)
		case until.After(from):
			back[c.Patient] = until
		}
	}
	if len(back) == 0 {
		return 0, nil
	}
	return r.queryGap(ctx, patients, back, end)
}

// queryGap queries the time that some patients lack, at most a day. What is still missing then is given up.
func (r *rhythm) queryGap(ctx context.Context, patients map[string]*patient, back map[string]time.Time, end time.Time) (skipped int, err error) {
	ids, knownAF := slices.Sorted(maps.Keys(back)), r.knownAF()
	from := end
	for _, id := range ids {
		if since := patients[id].SeenUntil.Add(-roundEvery).Truncate(roundEvery); since.Before(from) {
			from = since
		}
	}
	from = latest(from, end.Add(-maxGap))
	courses, err := r.query(ctx, ids, from, end)
	if err != nil {
		return 0, fmt.Errorf("query the time that was missing: %w", err)
	}
	for c := range courses.Unpacked() {
		until, asked := back[c.Patient]
		switch p := patients[c.Patient]; {
		case !asked:
		case !completeUntil(c, end.Add(-window), end).After(end.Add(-window)): // it lacks even the hour that has just come
			err = errors.New("query the time that was missing: a gateway is away again")
		default:
			p.judge(c, end, knownAF[strings.ToLower(c.Patient)])
			if p.SeenUntil.Before(from) || completeUntil(c, p.SeenUntil, end).Before(until) {
				skipped++
			}
			p.advance(until)
		}
	}
	return skipped, err
}

func (r *rhythm) summarise(s *state, now time.Time) []string {
	recorded, other, unseen, unnamed := 0, 0, 0, 0
	for _, p := range s.Patients {
		if p.Recorded {
			recorded++
		}
		if p.OtherEvents {
			other++
		}
		switch {
		case !p.isNamed():
			unnamed++
		case p.isUnwatched(now):
			unseen++
		}
		p.Recorded, p.OtherEvents = false, false
	}
	text := fmt.Sprintf("Heartbeats of %d of %s were watched, and %d had events that need no notice.", recorded, cli.Count(len(s.Patients), "patient"), other)
	return append([]string{text}, r.describeUnwatched(unseen, unnamed)...)
}

func describeFindings(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{subject(n, "has", "have") + " a new finding. Open Today and repeat the query. Notices come late and miss events."}
}

func (r *rhythm) describeUnwatched(unseen, unnamed int) (out []string) {
	if unseen > 0 {
		out = append(out, subject(unseen, "has", "have")+" not been watched for 45 min or more, because no result arrives. Tell the operator.")
	}
	if unnamed > 0 {
		out = append(out, fmt.Sprintf("%s not watched, for lack of a grant to %s. Tell the operator.", subject(unnamed, "is", "are"), r.id))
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
