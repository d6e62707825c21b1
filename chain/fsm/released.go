package fsm

import (
	"slices"

	"statnet/chain/record"
)

// This file provides the inputs of disclosure control: the released results and their readers.

// ReleasedQueries returns the release history: the audited queries whose first TALLY has a leaf index above
// after, in that order. Callers must not modify them or use them once the state may change.
func (s *State) ReleasedQueries(after uint64) (out []*Query) {
	for _, q := range s.d.Queries {
		if q.Audited() && q.Released() && q.Tallies[0].Leaf > after {
			out = append(out, q)
		}
	}
	slices.SortFunc(out, func(a, b *Query) int { return int(a.Tallies[0].Leaf) - int(b.Tallies[0].Leaf) })
	return out
}

// IncludedPatients returns the patients in the sum or, before the TALLY, in the accepted answers, sorted.
func (q *Query) IncludedPatients() []record.Pseudonym {
	if len(q.Tallies) > 0 {
		return slices.Clone(q.included)
	}
	return q.acceptedPatients()
}

// PatientsWithoutGateway returns those of the sorted patients for whom no gateway answers now: they were
// discharged, or their gateway was removed or is suspended.
func (s *State) PatientsWithoutGateway(patients []record.Pseudonym) []record.Pseudonym {
	_, unheld := partition(patients, s.settings.held)
	return unheld
}

// Reader is a querier that may query cohorts.
type Reader struct {
	Path    string
	Least   uint64                      // smallest minimum cohort size among its rules for these cohorts
	Cohorts [][]record.Pseudonym        // each sorted
	Named   map[record.Pseudonym]uint64 // Unix time in seconds until which it could query each patient by name
}

// Readers returns the queriers that may query a cohort containing one of the patients, by path.
func (s *State) Readers(patients []record.Pseudonym) (out []Reader) {
	for _, path := range sortedKeys(s.settings.grants) {
		r := Reader{Path: path, Named: map[record.Pseudonym]uint64{}}
		for _, g := range s.settings.grants[path] {
			for _, id := range g.Cohorts {
				if c := s.settings.cohorts[id].patients; slices.ContainsFunc(patients, func(p record.Pseudonym) bool { return contains(c, p) }) {
					if least := g.minCohort(); len(r.Cohorts) == 0 || least < r.Least {
						r.Least = least
					}
					r.Cohorts = append(r.Cohorts, c)
				}
			}
		}
		if len(r.Cohorts) == 0 {
			continue
		}
		for _, x := range s.d.Lists[path] {
			r.Named[x.Patient] = max(r.Named[x.Patient], x.To)
		}
		out = append(out, r)
	}
	return out
}
