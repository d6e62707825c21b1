package record

import "slices"

// Outcome is how a query ended.
type Outcome uint8

// Outcomes of END and CLOSE.
const (
	OutcomeComplete       Outcome = 0
	OutcomePartial        Outcome = 1 // decrypted, but some gateways are not in the sum
	OutcomeCohortTooSmall Outcome = 2
	OutcomeNoVerdicts     Outcome = 3 // no verdict quorum
	OutcomeSumMissing     Outcome = 4
	OutcomeSumInvalid     Outcome = 5
	OutcomeShareMissing   Outcome = 6
	OutcomeShareInvalid   Outcome = 7
	OutcomeResultMissing  Outcome = 8
	OutcomeNoAnswers      Outcome = 9
	OutcomeRosterChanged  Outcome = 10
	OutcomeTooClose       Outcome = 11 // to a released result; see package disclosure
	OutcomeCellTooSmall   Outcome = 12 // a profile's cell has too few patients; only before version 6
)

var outcomeNames = [...]string{"complete", "partial", "cohort_too_small", "no_verdict_quorum", "sum_missing",
	"sum_invalid", "share_missing", "share_invalid", "result_missing", "no_answers", "roster_changed", "too_close_to_earlier",
	"cell_too_small"}

// String returns the name that output shows, for example "cohort_too_small".
func (o Outcome) String() string {
	if int(o) < len(outcomeNames) {
		return outcomeNames[o]
	}
	return "unknown"
}

// Opened reports whether the result was released to the querier. Only then may a number be shown.
func (o Outcome) Opened() bool { return o == OutcomeComplete || o == OutcomePartial }

// Excluded is an asked gateway that is not in the sum.
type Excluded struct {
	_    struct{} `cbor:",toarray"`
	Path string
	Code Code
}

// Exclusion returns the code that excludes a gateway which has declined with this outcome.
func (o AnswerOutcome) Exclusion() Code { return ExcludedDeclined + Code(o) }

// AnyDeclined reports whether one of the gateways has declined with an outcome.
func AnyDeclined(all []Excluded, o AnswerOutcome) bool {
	return slices.ContainsFunc(all, func(e Excluded) bool { return e.Code == o.Exclusion() })
}

// AllDeclined reports whether every one of the gateways has declined with an outcome.
func AllDeclined(all []Excluded, o AnswerOutcome) bool {
	return !slices.ContainsFunc(all, func(e Excluded) bool { return e.Code != o.Exclusion() })
}
