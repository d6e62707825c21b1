package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/internal/cli"
)

func second(s uint64) time.Time { return time.Unix(int64(s), 0).UTC() } // record bounds it

// mostTold refuses a question of which too little would be left beside an earlier one. first is
// the same question, if it came before and some gateways were silent; else nil.
func (q *Querier) mostTold(ctx context.Context, what string, earlier, first *fsm.Query) error {
	cause := "you have most of this already, in " + q.answerOf(earlier)
	if earlier.Querier != q.Signer.Path() {
		cause = "most of this was told already, in " + q.answerOf(earlier)
	}
	away := q.awaySince(ctx, earlier, first)
	return q.instead(earlier, away, &cli.Error{What: what + ": refused, to give nobody away",
		Cause: cause + "; " + missingNow(away) + "the rest would give a few patients away; nothing was asked", Err: errNotOpened})
}

// tooClose explains a question whose answer, as it came, would have given a few patients away
// beside an earlier one.
func (q *Querier) tooClose(ctx context.Context, query, earlier *fsm.Query) error {
	away := q.awaySince(ctx, earlier, query)
	return q.instead(earlier, away, &cli.Error{What: fmt.Sprintf("query %s: %s", short(query.ID), query.Outcome),
		Cause: fmt.Sprintf("%scompared with %s, this one would give a few patients away; nothing was opened", missingNow(away), q.answerOf(earlier)), Err: errNotOpened})
}

// instead completes a refusal with what to do: open the earlier answer, ask about the time since
// then, or ask again when the gateways are back that are away.
func (q *Querier) instead(earlier *fsm.Query, away []string, e *cli.Error) error {
	typed := "ask just what " + trimRole(earlier.Querier) + " asked then"
	clicked := typed
	if earlier.Querier == q.Signer.Path() {
		typed, clicked = "open that one: "+reportCommand(earlier.ID), "open that one under Answers"
	}
	ways := ", or ask from " + onDay(second(earlier.Record.To)) + " on"
	if len(away) > 0 {
		ways = ", ask from " + onDay(second(earlier.Record.To)) + " on, or again when " + strings.Join(away, " and ") + " can answer"
	}
	plain := e.Cause[:strings.LastIndex(e.Cause, ";")]
	e.Code, e.Next, e.Err = cli.Refused, typed+ways, &Plain{Text: Capital(plain), Next: clicked + ways, error: e.Err}
	return e
}

// awaySince lists the gateways that an earlier answer has and a later one lacks, as far as
// verifiers can say who answered.
func (q *Querier) awaySince(ctx context.Context, earlier, later *fsm.Query) (away []string) {
	if later == nil {
		return nil
	}
	for _, query := range []*fsm.Query{earlier, later} {
		if _, err := q.replies(ctx, query); err != nil {
			q.Log.Debug("not known who answered a question", "query", short(query.ID), "err", err)
			return nil
		}
	}
	for _, path := range earlier.AcceptedGateways() {
		if !slices.Contains(later.AcceptedGateways(), path) {
			away = append(away, trimRole(path))
		}
	}
	slices.Sort(away)
	return away
}

func missingNow(away []string) string {
	switch len(away) {
	case 0:
		return ""
	case 1:
		return "gateway " + away[0] + " is away now, and "
	}
	return "gateways " + strings.Join(away, " and ") + " are away now, and "
}
