package querier

import (
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// laterMembers returns the patients who belonged to a query's cohort when it was asked, but at no time in
// its window. A result that is fetched later thus says the same as at once.
func laterMembers(s *fsm.State, query *fsm.Query) (later []record.Pseudonym) {
	asked := max(query.T0/1000, query.Record.To)
	for _, m := range s.Memberships(query.Record.Cohort, record.Span{From: asked, To: asked + 1}) {
		if !slices.Contains(query.Patients, m.Patient) {
			later = append(later, m.Patient)
		}
	}
	return later
}

// countLaterMembers returns how many members joined the cohort after a result's window. The query of a
// series is that of one hour, whereas its coverage has the patients of all hours.
func (a *Result) countLaterMembers() (n int) {
	for _, p := range a.laterMembers {
		if _, isCovered := a.coverage[p]; !isCovered {
			n++
		}
	}
	return n
}
