package failure

import (
	"strings"
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
	"statnet/stat"
)

// These kinds say that the roster, the policy or disclosure control does not allow a query.

// Allowed is an example of a query that the policy allows a querier. It has a cohort or a patient, or
// neither if the policy allows none.
type Allowed struct {
	Querier                    string
	Statistic, Signal, Purpose string
	Cohort, Patient            string
	Flags                      Flags // of the refused query

	Repeats *UsedUp // the result that the refused query would repeat; may be nil
}

// Grant is the right that would allow a query. Cohort or Patients is empty if the querier gave no name,
// or one that the policy does not know.
type Grant struct {
	Querier  string
	Spec     stat.Spec
	Research bool
	ByName   bool // the right is to patients, not to a cohort
	Cohort   string
	Patients []string
	Former   bool // one of the patients was discharged, so only an officer can give the right

	ExcludedBy string // the querier of a rule that cannot be combined with this right; empty if there is none
}

// RuleChange says how to make a rule allow a trend: with another purpose, or else with a grant.
type RuleChange struct {
	Purpose  string   // of the rule, if it differs in nothing else
	Patients []string // whom the rule names
	Grant    Grant
}

// Refusal is the refusal of a query by the ledger or by a verifier.
type Refusal struct {
	Operation string // "plan the query" or "register the query"
	Rule      string // the policy code, such as "P3"; empty if the policy is not the cause
	Reason    string // the verifier's text, which only the methods of Refusal search
}

// IsPolicyEnded reports whether the cause is a policy that has expired.
func (r Refusal) IsPolicyEnded() bool {
	return r.Rule == "P1" && strings.Contains(r.Reason, fsm.PolicyEnded)
}

// CauseAndAdvice splits the reason at its first colon. The advice may be empty.
func (r Refusal) CauseAndAdvice() (cause, advice string) {
	cause, advice, _ = strings.Cut(r.Reason, ": ")
	return cause, advice
}

// WithoutCommand returns the reason without the command that it may cite in brackets.
func (r Refusal) WithoutCommand() string {
	reason, _, _ := strings.Cut(r.Reason, " (statnet")
	return reason
}

// NotEnrolled is a query whose signer the ledger does not know as a querier.
type NotEnrolled struct {
	notAuthorised
	Refusal
	Querier string
}

// KeyReplaced is a query that is signed with another key than the roster lists for the querier.
type KeyReplaced struct {
	notAuthorised
	Path string
}

// Removed is a querier whom the roster no longer lists.
type Removed struct {
	notAuthorised
	Path string
}

// NoRule is a querier for whom the policy has no rule.
type NoRule struct {
	notAuthorised
	Grant Grant
}

// PolicyRefusal is a query that a rule of the policy forbids.
type PolicyRefusal struct {
	refused
	Refusal
	Allowed Allowed
	Grant   *Grant      // nil if no grant would help
	Stored  record.Hash // the stored result of the same query; zero if there is none
}

// TooFewOthers is a cohort query that would reveal the few patients whom the querier may not name.
type TooFewOthers struct {
	refused
	Refusal
	Minimum uint64 // set if fewer patients than this have recorded enough
}

// Isolates reports whether the unnamed patients are the cause, rather than too few recordings.
func (k TooFewOthers) Isolates() bool {
	_, advice := k.CauseAndAdvice()
	return advice != ""
}

// StaysRefused is a query that the policy forbids because of its patients' stays.
type StaysRefused struct {
	refused
	Refusal
	Missing []report.MissingPart
}

// FormerPatient is a discharged patient to whom the querier has no right.
type FormerPatient struct {
	refused
	Querier, Patient string
	Expired          time.Time // zero if the querier has never kept a right
}

// OnlyFormerPatients is a trend of all patients by a querier who has only discharged ones, such as Example.
type OnlyFormerPatients struct {
	refused
	Querier, Example string
}

// NoTrendRule is a trend that no rule with named patients covers.
type NoTrendRule struct {
	refused
	Change RuleChange
}

// NoECGRule is a trend that a rule would allow without the ECG.
type NoECGRule struct {
	refused
	Change RuleChange
}

// PatientsNotGranted is a trend of patients of whom no rule names some.
type PatientsNotGranted struct {
	refused
	Patients []string // whom no rule names
	Granted  []string // whom the querier could name
	Grant    Grant
}

// SeveralRules is a trend of patients whom no single rule names together. One rule names Example.
type SeveralRules struct {
	refused
	Example []string
}

// Overlap is a query that disclosure control refuses, because its difference from an earlier result could
// identify a few patients.
type Overlap struct {
	refused
	Ended     *fsm.Query // the query, if it was registered and ended as too close; nil if its plan was refused
	EarlierID record.Hash
	Earlier   report.EarlierResult
	Instead   Instead
	Offline   []string     // gateways that contributed to the earlier result and not to this query
	Lift      *report.Lift // nil unless results from before ledger protocol version 6 are the cause
}

// Instead is what a querier can do about a query that an earlier result rules out.
type Instead struct {
	Stored record.Hash   // the earlier result, if this computer has it; otherwise zero
	Repeat *record.Query // the earlier query, if it is another one and the querier may run it too

	Cohort string
	From   time.Time // no result has the cohort's patients from then on; zero in a study, whose recordings have ended
	Ready  time.Time // from when a window that begins at From can be queried; zero if it can already
}
