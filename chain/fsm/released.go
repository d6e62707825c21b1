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

// Reader is a querier that may query cohorts.
type Reader struct {
	Path    string
	Least   uint64                      // smallest minimum cohort size among its rules for these cohorts
	Cohorts [][]record.Pseudonym        // the present and former members of each, sorted
	Named   map[record.Pseudonym]uint64 // see [State.NamedUntil]
}

// Readers returns the queriers that may query a cohort to which one of the patients has ever
// belonged, by path.
func (s *State) Readers(patients []record.Pseudonym) (out []Reader) {
	members := map[string][]record.Pseudonym{}
	for id := range s.settings.cohorts {
		if all := s.Members(id); slices.ContainsFunc(patients, func(p record.Pseudonym) bool { return contains(all, p) }) {
			members[id] = all
		}
	}
	for _, path := range sortedKeys(s.settings.grants) {
		r := Reader{Path: path}
		for _, g := range s.settings.grants[path] {
			for _, id := range g.Cohorts {
				if members[id] == nil {
					continue
				}
				if least := g.minCohort(); len(r.Cohorts) == 0 || least < r.Least {
					r.Least = least
				}
				r.Cohorts = append(r.Cohorts, members[id])
			}
		}
		if len(r.Cohorts) > 0 {
			r.Named = s.NamedUntil(path)
			out = append(out, r)
		}
	}
	return out
}

// Members returns the present and former members of a cohort, sorted.
func (s *State) Members(cohort string) (out []record.Pseudonym) {
	for _, x := range s.d.Lists[cohort] {
		out = append(out, x.Patient)
	}
	return slices.Compact(out)
}

// NamedUntil returns the Unix time until which a querier could query each patient by name. It is
// [record.Always] while she still can.
func (s *State) NamedUntil(querier string) map[record.Pseudonym]uint64 {
	out := map[record.Pseudonym]uint64{}
	for _, x := range s.d.Lists[querier] {
		out[x.Patient] = max(out[x.Patient], x.To)
	}
	for p, until := range out {
		for _, stay := range s.d.Stays[p] { // a right that ends with a stay covers the stay's last epoch
			if !stay.Lasts() && stay.Ended <= until {
				out[p] = max(out[p], stay.To)
			}
		}
	}
	return out
}
