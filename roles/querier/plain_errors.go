package querier

import (
	"cmp"
	"errors"
	"fmt"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
)

// PlainError words an error for clinicians who read it in the dashboard, without exit codes or names of
// policy rules. It is wrapped by the [cli.Error] that the command line prints.
type PlainError struct {
	Text string
	Next string // replaces advice that is a command; may be empty
	error
}

func (p *PlainError) Unwrap() error { return p.error }

// Explain returns an error as the dashboard shows it. Its Next may still be a command.
func Explain(e *cli.Error) *Explanation {
	var plain *PlainError
	if errors.As(e, &plain) && plain.Text != "" {
		return &Explanation{What: plain.Text, Next: cmp.Or(plain.Next, e.Next)}
	}
	return &Explanation{e.What, e.Cause, e.Next}
}

const (
	checkFailed     = "A check failed, so there is no number"
	nothingRecorded = "Nothing was recorded at that time"
	nothingReadable = "No recording of that time can be read"
	couldIdentify   = "Together with earlier results, this one could identify a few patients"
)

// plainRules words the refusal by each policy rule for the dashboard.
var plainRules = map[string]string{
	"P0": "This is more than one query can cover",
	"P1": "The policy does not let you ask this",
	"P2": "The policy does not let you ask this about these patients",
	"P3": "Too few patients would be in the answer",
	"P4": "The policy gives answers about whole hours or days only, and this time begins or ends between them",
	"P5": couldIdentify,
	"P6": "You have asked the same too often",
	"P8": "No more can be asked until the operators have made a new key",
	"P9": "This is about a time of which nothing is proven",
}

// plainOutcomes words the outcomes without a result for the dashboard.
var plainOutcomes = map[record.Outcome]string{
	record.OutcomeTooClose:      couldIdentify,
	record.OutcomeCellTooSmall:  "Some of the hours are about too few patients",
	record.OutcomeNoVerdicts:    "Too few verifiers checked the answers in time",
	record.OutcomeShareMissing:  "A server stopped before the answer was complete",
	record.OutcomeRosterChanged: "The cluster changed while the query ran",
}

// plainReasons words, for the dashboard, an exclusion that all gateways have in common.
var plainReasons = map[record.Code]string{
	record.ExcludedMissing: "No gateway answered in time",
	record.ExcludedDeclined + record.Code(record.DeclinedNoData): nothingRecorded,
	declinedImporting: "The gateways are still importing their recordings",
	record.ExcludedDeclined + record.Code(record.DeclinedBudget): "These patients were asked about too often today",
	record.ExcludedDeclined + record.Code(record.DeclinedPolicy): "The gateways do not allow this query",
}

// describeOutcome says in the dashboard's words why a query has no result.
func describeOutcome(query *fsm.Query) string {
	switch query.Outcome {
	case record.OutcomeCohortTooSmall:
		return fmt.Sprintf("Too few patients are in the answer: %d, and it needs %d", query.Participants(), query.Minimum)
	case record.OutcomeNoAnswers:
		reasons := map[string]bool{}
		for _, e := range query.Excluded() {
			reasons[plainReasons[e.Code]] = true
		}
		for reason := range reasons {
			if len(reasons) == 1 && reason != "" {
				return reason
			}
		}
		return "No gateway could answer"
	}
	return plainOutcomes[query.Outcome]
}
