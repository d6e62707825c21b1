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

// runSeries runs one query for each hour of the window, in order. Each is registered and decrypted
// separately, and uses one of the collective key's decryptions. An hour that is unavailable, has
// too few patients or has no heartbeats is marked as such. A failed verification or a refusal by
// the policy ends the series.
func (q *Querier) runSeries(ctx context.Context, ask Request) (*Result, error) {
	window, err := Snap(ask.From, ask.To, q.Now())
	if err != nil {
		return nil, err
	}
	hours, err := stat.Hours(window.From, window.To)
	if err != nil {
		return nil, UsageErrorf("%s: %v", Arg{"stat", "series"}, err)
	}
	return runHours(ask, window, hours, func(hour Request) (*Result, error) { return q.runWindow(ctx, hour) })
}

// runHours calls one for each hour and joins the results. The series is partial if an hour is
// missing or partial.
func runHours(ask Request, window Window, hours []stat.Window, one func(Request) (*Result, error)) (*Result, error) {
	var last *Result
	var lastErr error
	results := make([]*stat.Result, len(hours))
	var answered []*Result
	var empty, lost []record.Span // hours without heartbeats, and hours that failed
	partial, proven := false, true
	for i, h := range hours {
		hour := ask
		hour.From, hour.To = time.Unix(h.From, 0), time.Unix(h.To, 0)
		at := record.Span{From: uint64(h.From), To: uint64(h.To)}
		a, err := one(hour)
		if errors.Is(err, errNoData) { // the hour is known to be empty, so it does not make the series partial
			nothing, cerr := stat.Compute(ask.Spec, stat.Sums{Sel: ask.Spec.Selection()})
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
		"%d queries, one per hour; query id, gateways, checkpoint and time are those of the last one answered", len(hours)))
	out := *last
	out.Result, out.Window, out.Ask, out.Hours, out.partial, out.Proven = joined, window, ask, len(hours), partial, proven
	out.individual = slices.ContainsFunc(answered, func(a *Result) bool { return a.Query.Individual })
	out.LeftOut, out.time = joinSuppression(answered), joinHours(answered, empty, lost)
	return &out, nil
}
