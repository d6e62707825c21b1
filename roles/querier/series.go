package querier

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/stat"
)

// runSeries asks one question per hour of the window, one after the other. Each is
// registered, answered and opened by itself and costs an opening. An hour that
// cannot be answered, has too few patients or no heartbeats is shown as such; a failed check
// ends the series, and so does a question that may not be asked.
func (q *Querier) runSeries(ctx context.Context, ask Ask) (*Answer, error) {
	window, err := Snap(ask.From, ask.To, q.Now())
	if err != nil {
		return nil, err
	}
	hours, err := stat.Hours(window.From, window.To)
	if err != nil {
		return nil, UsageErrorf("%s: %v", Arg{"stat", "series"}, err)
	}
	return runHours(ask, window, hours, func(hour Ask) (*Answer, error) { return q.runWindow(ctx, hour) })
}

// runHours asks one question for each hour and joins the answers. One that is
// missing, or lacks a provider, makes the whole answer partial.
func runHours(ask Ask, window Window, hours []stat.Window, one func(Ask) (*Answer, error)) (*Answer, error) {
	var last *Answer
	var lastErr error
	results := make([]*stat.Result, len(hours))
	var answered []*Answer
	var empty, lost []record.Span // hours without heartbeats, and hours that failed
	partial, proven := false, true
	for i, h := range hours {
		hour := ask
		hour.From, hour.To = time.Unix(h.From, 0), time.Unix(h.To, 0)
		at := record.Span{From: uint64(h.From), To: uint64(h.To)}
		a, err := one(hour)
		if errors.Is(err, errNoData) { // known, and nobody's fault
			nothing, cerr := stat.Compute(ask.Question, stat.Sums{Sel: ask.Question.Selection()})
			if cerr != nil {
				return nil, cerr
			}
			results[i], lastErr, empty = &nothing, err, append(empty, at)
			continue
		}
		if errors.Is(err, errNoResult) || cli.CodeOf(err) == cli.Unavailable {
			lastErr, partial, lost = err, true, append(lost, at)
			continue
		}
		if err != nil {
			return nil, err
		}
		partial, proven = partial || a.Partial(), proven && a.Proven
		results[i], last, answered = &a.Result, a, append(answered, a)
	}
	if last == nil {
		return nil, lastErr
	}
	joined, err := stat.Join(hours, results)
	if err != nil {
		return nil, verificationError("series", "joined hours", err)
	}
	joined.Notes = append(joined.Notes, fmt.Sprintf(
		"%d questions, one an hour; query, providers, checkpoint and time are those of the last one answered", len(hours)))
	out := *last
	out.Result, out.Window, out.Ask, out.Hours, out.partial, out.Proven = joined, window, ask, len(hours), partial, proven
	out.individual = slices.ContainsFunc(answered, func(a *Answer) bool { return a.Query.Individual })
	out.LeftOut, out.time = joinSuppression(answered), joinHours(answered, empty, lost)
	return &out, nil
}
