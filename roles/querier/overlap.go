package querier

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/report"
	"statnet/stat"
)

func unixTime(s uint64) time.Time { return time.Unix(int64(s), 0).UTC() } // package record bounds the value

// refusedOverlap is how an error names a refusal by disclosure control.
const refusedOverlap = "refused by disclosure control"

// overlapError explains a refusal by disclosure control: rec overlaps earlier so much that
// suppression would remove most of its data. first is the attempt that rec repeats, or nil.
func (q *Querier) overlapError(ctx context.Context, op string, rec *record.Query, earlier, first *fsm.Query) error {
	away := q.gatewaysLostSince(ctx, earlier, first)
	reason := describeOffline(away) + "most of the data would have to be suppressed, because the difference from " + q.describeResultOf(earlier) + " could identify a few patients"
	return q.explainOverlap(op, reason, rec, earlier, away)
}

// tooCloseError explains a query whose sum the verifiers would not have decrypted beside an earlier
// result.
func (q *Querier) tooCloseError(ctx context.Context, query, earlier *fsm.Query) error {
	away := q.gatewaysLostSince(ctx, earlier, query)
	reason := describeOffline(away) + "the difference from " + q.describeResultOf(earlier) + " could identify a few patients"
	return q.explainOverlap(fmt.Sprintf("query %s: %s", shortID(query.ID), query.Outcome), reason, query.Record, earlier, away)
}

// explainOverlap builds the refusal, with what the querier can do instead: lift the restriction of
// older results, open the earlier result, ask about later data, or wait for absent gateways.
func (q *Querier) explainOverlap(op, reason string, rec *record.Query, earlier *fsm.Query, away []string) error {
	typed := "repeat exactly the query of " + trimRole(earlier.Querier)
	clicked := typed
	if earlier.Querier == q.Signer.Path() {
		typed, clicked = "open that one: "+reportCommand(earlier.ID), "open that one under Answers"
	}
	ways := ", or ask from " + formatDayTime(unixTime(earlier.Record.To)) + " on"
	if len(away) > 0 {
		ways = ", ask from " + formatDayTime(unixTime(earlier.Record.To)) + " on, or again when " + strings.Join(away, " and ") + " can answer"
	}
	typed, clicked = typed+ways, clicked+ways
	if advice, command := q.liftAdvice(rec); advice != "" {
		typed, clicked = advice+": "+command, advice
	}
	return &cli.Error{Code: cli.Refused, What: op + ": " + refusedOverlap + ": overlaps query " + shortID(earlier.ID),
		Cause: reason + "; nothing was decrypted, and no budget was spent", Next: typed,
		Err: &PlainError{Text: report.Capitalise(reason), Next: clicked, error: errNoResult}}
}

// liftAdvice says how to lift the restriction that unproven results from before ledger protocol
// version 6 put on a query, and returns the command that does it. Both are empty if no such result
// restricts it.
func (q *Querier) liftAdvice(rec *record.Query) (advice, command string) {
	var window record.Span
	restricted := false
	q.Ledger.View(func(s *fsm.State) { window, restricted = s.BlindWindow(rec) })
	if !restricted {
		return "", ""
	}
	ask, grain := q.liftingQuery(rec)
	from, to := unixTime(window.From/grain*grain), unixTime((window.To+grain-1)/grain*grain)
	advice = "results from before the update restrict this window; to lift that, ask once about " + report.FormatWindow(from, to) + ", with all gateways up"
	return advice, fmt.Sprintf("statnet query --stat %s --signal %s --cohort %s --purpose %s --from %s --to %s",
		ask.Spec.Statistic, ask.Spec.Signal, ask.Cohort, ask.Purpose, from.Format(time.RFC3339), to.Format(time.RFC3339))
}

// liftingQuery returns a query about rec's cohort that the policy allows and that is one sum over
// its window, and the grain of that window in seconds.
func (q *Querier) liftingQuery(rec *record.Query) (ask Request, grain uint64) {
	ask = Request{Spec: StoredQuery{Record: rec}.Spec(), Cohort: rec.Cohort, Purpose: rec.Purpose}
	rules := q.Cluster.Rules(q.ID)
	for _, statistic := range slices.Concat([]stat.Statistic{stat.Mean}, stat.Statistics()) {
		other := ask
		other.Spec = stat.Spec{Statistic: statistic, Signal: ask.Spec.Signal}
		if i := slices.IndexFunc(rules, other.allowedBy); i >= 0 && other.Spec.Validate() == nil && statistic != series && statistic != stat.Course {
			return other, max(uint64(rules[i].Grain.Std()/time.Second), record.WindowGrain)
		}
	}
	return ask, record.WindowGrain
}

// gatewaysLostSince returns the gateways that contributed to an earlier result and not to a later
// query. It returns nil if later is nil or a list of answers cannot be fetched.
func (q *Querier) gatewaysLostSince(ctx context.Context, earlier, later *fsm.Query) (away []string) {
	if later == nil {
		return nil
	}
	for _, query := range []*fsm.Query{earlier, later} {
		if _, err := q.fetchReplies(ctx, query); err != nil {
			q.Log.Debug("cannot read the answers to a query", "query", shortID(query.ID), "err", err)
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

func describeOffline(away []string) string {
	switch len(away) {
	case 0:
		return ""
	case 1:
		return "gateway " + away[0] + " is offline now, and "
	}
	return "gateways " + strings.Join(away, " and ") + " are offline now, and "
}
