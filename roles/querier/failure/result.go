package failure

import (
	"time"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/roles/querier/report"
)

// These kinds say that a query has, or would have, no result.

// CheckFailed is a failed verification of an item. Neither field nor the underlying error may hold
// any part of a result.
type CheckFailed struct {
	unverified
	Check, Item string
}

// NoStays is a window in which none of the patients had a stay. Patients is empty for a cohort.
type NoStays struct {
	unavailable
	Patients []string
}

// NothingReadable is a window of whose stays no gateway can give any part.
type NothingReadable struct {
	unavailable
	Missing []report.MissingPart
}

// NoResult is a query that the verifiers have closed without a result.
type NoResult struct {
	Query             *fsm.Query           // with its answers loaded
	Excluded          []record.Excluded    // nil if the ledger names no list of answers
	Missing           []report.MissingPart // the parts for which the ledger or a gateway gives a reason
	CatchingUp        []string             // warnings about the gateways that are proving their past
	OwnMinimum        *OwnMinimum          // nil unless the query has too few patients for its own minimum
	Repeats           *UsedUp              // an earlier result that has the same window and some of the patients; may be nil
	Cell              *UsedUp              // what rules out a result of the patients who have answered; may be nil
	Ready             time.Time            // from when a window for research can end later
	Whole             WholeWindow          // set if a gateway has declined the window of a query for research, or needs more time
	Flags             Flags
	Verifiers, Quorum int
}

// WholeWindow is the widest window that a study's recordings can need so far.
type WholeWindow struct {
	From, To    time.Time
	MustBeGiven bool // a gateway has live patches, so a query cannot omit its window
}

// Class depends on the query's outcome, unless a gateway has refused its window.
func (k NoResult) Class() Class {
	if record.AnyDeclined(k.Excluded, record.DeclinedWindow) {
		return Refused
	}
	return ClassOfOutcome(k.Query.Outcome)
}

// OwnMinimum is the minimum of patients that a query has set itself, and that is at least the policy's.
type OwnMinimum struct {
	Minimum, PolicyMinimum uint64
	Absent                 []string // the patients who do not count towards it, as far as they are known
}

// TooFewStays is a window in which fewer patients can be queried than the query's own minimum.
type TooFewStays struct {
	refused
	OwnMinimum
	Patients uint64
	Missing  []report.MissingPart
}

// TooFewRecorded is a window in which, by a verifier's plan, fewer patients are recorded than the query's
// own minimum.
type TooFewRecorded struct {
	refused
	OwnMinimum
	CatchingUp []string // warnings about the gateways that are proving their past
}

// BeforeUpgrade is a query that ended without a result before ledger protocol version 5, so that no list
// of its answers exists.
type BeforeUpgrade struct{ Query *fsm.Query }

// Class depends on the query's outcome.
func (k BeforeUpgrade) Class() Class { return ClassOfOutcome(k.Query.Outcome) }

// NotRetried is a stored first attempt that needs a retry, which fetching its result does not send.
type NotRetried struct {
	refused
	Attempt Kind
}

// NotCounted is an attempt that gateways have declined because they lack the sums of all intervals for a
// part of its window. The querier repeats it without them, unless it only fetches the result.
type NotCounted struct {
	unavailable
	Gateways []string // ids
}

// ClassOfOutcome returns the class of a query that ended without a result.
func ClassOfOutcome(o record.Outcome) Class {
	switch o {
	case record.OutcomeCohortTooSmall, record.OutcomeTooClose, record.OutcomeCellTooSmall:
		return Refused
	case record.OutcomeSumInvalid, record.OutcomeShareInvalid:
		return Unverified
	}
	return Unavailable
}
