package record

import "slices"

// Cause says why a gateway leaves a part of a patient's time out of its answer.
type Cause uint8

// Causes of an [Omission]. They are the gateway's own statement, which no proof covers.
const (
	CauseLost         Cause = 1 // its disk was lost or is damaged, or the commitment chain was reset
	CauseErased       Cause = 2
	CauseNotCommitted Cause = 3 // it stores heartbeats that no BATCH had accepted before the query
	CauseNoBeats      Cause = 4 // it committed to this time, but has no heartbeat that a sum may contain
)

// Omission is a part of a patient's time that a query covers and an answer lacks. Time in which the
// patient wore no patch is no omission.
type Omission struct {
	_       struct{} `cbor:",toarray"`
	Patient Pseudonym
	From    uint64 // Unix seconds, multiple of 300
	To      uint64 // likewise, exclusive
	Cause   Cause
}

// Span returns the omission's interval.
func (o Omission) Span() Span { return Span{o.From, o.To} }

// OmissionsOf returns the omissions of one patient, oldest first. Callers must not modify them.
func (a *Answer) OmissionsOf(p Pseudonym) []Omission {
	return entriesOf(a.Omissions, p, func(o Omission) Pseudonym { return o.Patient })
}

// Withholds reports whether the answer states that it has nothing of a span. A proven answer then
// opens no commitment for it. Uncommitted time does not count, because committed epochs may lie in it.
func (a *Answer) Withholds(p Pseudonym, span Span) bool {
	return slices.ContainsFunc(a.OmissionsOf(p), func(o Omission) bool { return o.Cause != CauseNotCommitted && o.Span().Contains(span) })
}

// checkOmissions checks that the omissions are sorted by patient and time, and do not overlap.
func (a *Answer) checkOmissions() error {
	if len(a.Omissions) > 0 && a.Declined() && a.Outcome != DeclinedNoData {
		return malformed("ANSWER: omissions with outcome %d", a.Outcome)
	}
	for i, o := range a.Omissions {
		if !o.Span().onGrain() || o.Cause < CauseLost || o.Cause > CauseNoBeats {
			return malformed("ANSWER: omission [%d, %d) with cause %d", o.From, o.To, o.Cause)
		}
		if i > 0 && !precedes(a.Omissions[i-1].Patient, a.Omissions[i-1].To, o.Patient, o.From) {
			return malformed("ANSWER: omissions are not ascending and disjoint")
		}
	}
	return nil
}
