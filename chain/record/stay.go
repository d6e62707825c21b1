package record

import (
	"slices"
	"sort"
)

// Access says whether a query covers a [Stay], and on what ground.
type Access uint8

// Kinds of access. A query covers the first two.
const (
	Granted       Access = 0
	GrantedFormer Access = 1 // by the querier's right to a former patient's admission
	NoRight       Access = 2 // the query is individual-level, and its querier may not read this stay
	BeforeUpgrade Access = 3 // the stay ended before protocol version 7, and no query reads it
	NotAdmitted   Access = 4 // the patient has no stay in the window; the entry names no gateway
)

// Stay is a part of a query's window in which one gateway held a patient.
type Stay struct {
	_       struct{} `cbor:",toarray"`
	Patient Pseudonym
	Gateway string // id, "gw-1"; empty stands for the gateway that holds the patient at the QUERY's leaf
	From    uint64 // Unix seconds, multiple of 300
	To      uint64 // likewise, exclusive
	Access  Access
}

// Span returns the stay's interval.
func (s Stay) Span() Span { return Span{s.From, s.To} }

// Covered reports whether the query asks for the stay's data.
func (s Stay) Covered() bool { return s.Access <= GrantedFormer }

// StaysOf returns a patient's stays in the window, oldest first. A patient whom [Query.Stays] does not
// list has one stay of the whole window. Callers must not modify the result.
func (q *Query) StaysOf(p Pseudonym) []Stay {
	if own := entriesOf(q.Stays, p, func(s Stay) Pseudonym { return s.Patient }); len(own) > 0 {
		return own
	}
	return []Stay{{Patient: p, From: q.From, To: q.To}}
}

// entriesOf returns one patient's part of a list that is sorted by patient.
func entriesOf[T any](list []T, p Pseudonym, patient func(T) Pseudonym) []T {
	list = list[sort.Search(len(list), func(i int) bool { return comparePseudonyms(patient(list[i]), p) >= 0 }):]
	return slices.Clip(list[:sort.Search(len(list), func(i int) bool { return patient(list[i]) != p })])
}

// checkStays checks that the stays lie in the window, are sorted by patient and time, and that those
// which the query covers do not overlap.
func (q *Query) checkStays() error {
	var last Stay
	var covered uint64 // end of the patient's last covered stay
	for i, s := range q.Stays {
		if !s.Span().onGrain() || s.From < q.From || s.To > q.To {
			return malformed("QUERY: stay [%d, %d) is empty, outside the window or not on multiples of %d s", s.From, s.To, WindowGrain)
		}
		if err := s.checkAccess(i); err != nil {
			return err
		}
		if last.Patient != s.Patient {
			covered = 0
		}
		switch {
		case !precedes(last.Patient, last.From, s.Patient, s.From):
			return malformed("QUERY: stays are not ascending")
		case s.Covered() && s.From < covered:
			return malformed("QUERY: covered stays overlap")
		}
		last = s
		if s.Covered() {
			covered = s.To
		}
	}
	return nil
}

// checkAccess checks that the i-th stay of a query names a gateway unless its patient was not admitted.
func (s Stay) checkAccess(i int) error {
	_, _, err := SplitPath(RoleGateway + "/" + s.Gateway)
	switch {
	case s.Access > NotAdmitted:
		return malformed("QUERY: stay %d has unknown access %d", i, s.Access)
	case s.Access == NotAdmitted && s.Gateway != "":
		return malformed("QUERY: stay %d names gateway %.64q for a patient who was not admitted", i, s.Gateway)
	case s.Access != NotAdmitted && err != nil:
		return malformed("QUERY: stay %d has the invalid gateway %.64q", i, s.Gateway)
	}
	return nil
}
