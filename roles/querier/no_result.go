package querier

import (
	"fmt"
	"slices"
	"strings"

	"statnet/chain/fsm"
	"statnet/chain/record"
	"statnet/internal/cli"
	"statnet/internal/report"
)

const anotherTime = "ask about another time"

// lackingError is an [errNoResult] that knows why some of the window is missing.
type lackingError struct{ missing []fsm.Missing }

func (*lackingError) Error() string { return errNoResult.Error() }
func (*lackingError) Unwrap() error { return errNoResult }

// statedReasons returns the missing parts of a query that its outcome and its excluded gateways do not
// explain: those for which the ledger or a gateway's omission gives the reason.
func statedReasons(query *fsm.Query) []fsm.Missing {
	return slices.DeleteFunc(query.Missing(nil), func(m fsm.Missing) bool {
		a := query.Answers[m.Gateway]
		return m.Reason != fsm.NoRight && m.Reason != fsm.BeforeUpgrade && (m.Reason == fsm.Suppressed || a == nil || !a.Stands())
	})
}

// addReasons adds the missing parts to the cause and to the plain text of a query without a result, and
// returns the cause with the advice.
func (q *Querier) addReasons(missing []fsm.Missing, plain *PlainError, cause, next string) (string, string) {
	if len(missing) == 0 {
		return cause, next
	}
	reasons := strings.Join(report.DescribeParts(q.newCoverage(nil, missing).parts()), "; ")
	if plain.Text == nothingRecorded {
		plain.Text = nothingReadable
	}
	plain.Text += ". " + report.Capitalise(reasons)
	if slices.ContainsFunc(missing, func(m fsm.Missing) bool { return m.Reason == fsm.NotCommitted }) {
		next = "ask again in some minutes; statnet status shows how far the gateways have committed"
	}
	return cause + "; " + reasons, next
}

// explainStays explains the refusal of a draft whose patients' stays leave too little to ask about. It
// returns nil for any other refusal. A window without a stay ends like one without heartbeats.
func (q *Querier) explainStays(ask Request, rec *record.Query, refusal error) error {
	r, ok := refusalOf(refusal)
	if !ok || len(rec.Stays) == 0 || r.Rule != "P3" && r.Rule != "P2" || !slices.ContainsFunc(q.rules(), ask.allowedBy) {
		return nil
	}
	draft := q.draftOf(rec)
	lacks := &lackingError{missing: statedReasons(draft)}
	plain := &PlainError{Text: nothingReadable, error: lacks}
	e := &cli.Error{Code: cli.Refused, What: "plan the query: refused by policy", Cause: refusalReason(r), Next: anotherTime, Err: plain}
	switch forbidden := slices.ContainsFunc(lacks.missing, func(m fsm.Missing) bool { return m.Reason == fsm.NoRight }); {
	case len(draft.Segments()) > 0 || forbidden:
		plain.Text = plainRules[r.Rule]
	case len(lacks.missing) > 0:
		e.Code, e.What, e.Cause = cli.Unavailable, "plan the query: no heartbeats in this window", "the query was not sent"
	default:
		plain.Text, plain.error = report.Capitalise(describeNotAdmitted(ask.Patients)), errNoData
		e.Code, e.What, e.Cause = cli.Unavailable, "plan the query: no heartbeats in this window", describeNotAdmitted(ask.Patients)+"; the query was not sent"
	}
	e.Cause, e.Next = q.addReasons(lacks.missing, plain, e.Cause, e.Next)
	return e
}

// describeNotAdmitted says that the named patients, or else those of the cohort, had no stay.
func describeNotAdmitted(named []string) string {
	if len(named) == 0 {
		return "no patient of the cohort was admitted at that time"
	}
	return "there was no stay of " + report.ListNames(unique(named)) + " at that time"
}

// envelopeRoom is the part of a leaf that a draft must leave for its envelope and its leaf indexes, in bytes.
const envelopeRoom = 256

// checkSize refuses a query that is too large for a leaf because of its stays.
func checkSize(rec *record.Query) error {
	if len(rec.Stays) == 0 {
		return nil
	}
	if payload, err := record.Encode(rec); err != nil || len(payload)+envelopeRoom <= record.MaxLeaf {
		return err
	}
	return tooManyStaysError(rec)
}

func tooManyStaysError(rec *record.Query) error {
	const next = "ask about a shorter window, or about fewer patients"
	return &cli.Error{Code: cli.Refused, What: "plan the query: it is too large for the ledger", Next: next,
		Cause: fmt.Sprintf("admissions, moves and discharges give it %d stays to list, and a record has at most %d KiB; the query was not sent", len(rec.Stays), record.MaxLeaf>>10),
		Err:   &PlainError{Text: "Too many patients were admitted, moved or discharged in that time for one query", error: record.ErrTooLarge}}
}
