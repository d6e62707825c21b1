package disclosure

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// IsResearch reports whether a query is audited and has the purpose research. Its result has every gateway and
// every file whole, or is not released: a part would be final, and a querier could choose whom it describes.
// A ward's report for care is still released without a gateway that is down.
func IsResearch(q *fsm.Query) bool { return q.Audited() && q.Record.Purpose == "research" }

// AbsentGateways returns the gateways without which a research query has no result, by path: those that are
// suspended, and those that have neither answered nor stated that they have no data. The answers must be loaded.
// A removed gateway is not among them, because it never returns.
func AbsentGateways(q *fsm.Query) []string {
	if !IsResearch(q) {
		return nil
	}
	hasAnswered := func(path string) bool { return q.Answers[path] != nil && q.Answers[path].Stands() }
	return append(slices.DeleteFunc(slices.Clone(q.Asked), hasAnswered), suspendedGateways(q)...)
}

// ExpectedOutcome is [fsm.Query.ExpectedOutcome] for a verifier, which releases nothing beside [AbsentGateways].
func ExpectedOutcome(q *fsm.Query) record.Outcome {
	if len(AbsentGateways(q)) > 0 {
		return record.OutcomeNoAnswers
	}
	return q.ExpectedOutcome()
}

func suspendedGateways(q *fsm.Query) (paths []string) {
	for _, g := range q.NotAsked() {
		if g.Reason == "suspended" {
			paths = append(paths, g.Path)
		}
	}
	return paths
}

// checkNoneSuspended refuses a research query that could only end without a result.
func checkNoneSuspended(q *fsm.Query) error {
	if paths := suspendedGateways(q); IsResearch(q) && len(paths) > 0 {
		return &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: fmt.Sprintf("a result for research needs every gateway of its cohort, and these are suspended: %s", strings.Join(paths, ", "))}
	}
	return nil
}
