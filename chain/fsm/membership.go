package fsm

import (
	"bytes"
	"slices"
	"strings"

	"statnet/chain/record"
)

// Membership is a period in which the policy had a patient on a list: a cohort, or the patients that one
// querier may query by name.
type Membership struct {
	_        struct{} `cbor:",toarray"`
	Patient  record.Pseudonym
	From, To uint64 // Unix seconds
}

func (m Membership) lasts() bool { return m.To == record.Always }

// within returns the part of the membership that lies in a window, if there is one.
func (m Membership) within(w record.Span) (Membership, bool) {
	in := w.Intersect(record.Span{From: m.From, To: m.To})
	return Membership{Patient: m.Patient, From: in.From, To: in.To}, !in.Empty()
}

// A cohort consists of the patients that belonged to it at the time, so the state keeps the lists
// of all policies:
//
//	POLICY: ward-a is p1, p2 ─▶ POLICY: p2, p3 ─▶ a query over both: p1 before, p2 throughout, p3 after
//
// The first members of a list count as members for all earlier times, about which the ledger has no
// information.

// edgeGrain returns the number of seconds to which a membership's edge at a Unix time is rounded. It is an
// hour if gateways may have thinned out their sums of that time before they knew to keep the edge.
func (s *State) edgeGrain(at uint64) uint64 {
	if at*1000+fineRetentionMS < s.d.StaysFromMS {
		return coarseHour
	}
	return record.WindowGrain
}

// spanOfMembership returns the epochs of a membership that a query covers. An epoch belongs to the members at
// its end, and a thinned-out hour only to those who were members throughout.
func (s *State) spanOfMembership(m Membership) record.Span {
	from, to := s.edgeGrain(m.From), s.edgeGrain(m.To)
	return record.Span{From: (epochStart(m.From) + from - 1) / from * from, To: m.To / to * to}
}

// updateMemberships updates the lists to match cfg. A cohort changes at from, which is [PolicyEntry.From].
// A right to query by name lasts until the policy that ends it is logged, because the querier can use
// it until then.
func (d *data) updateMemberships(cfg *settings, from uint64) {
	now := map[string][]record.Pseudonym{}
	for id, c := range cfg.cohorts {
		now[id] = c.patients
	}
	for querier, all := range cfg.grants { // a querier's path cannot collide with a cohort id
		var named []record.Pseudonym
		for _, g := range all {
			if g.Purpose == clinical {
				named = append(named, g.named...)
			}
		}
		now[querier] = record.SortPseudonyms(named)
	}
	if d.Lists == nil {
		d.Lists = map[string][]Membership{}
	}
	for name := range d.Lists {
		if _, there := now[name]; !there {
			now[name] = nil // removing a list ends all its memberships
		}
	}
	for name, patients := range now {
		from, list, isRight := from, d.Lists[name], strings.HasPrefix(name, record.RoleQuerier+"/")
		if isRight && DatedRights.In(d.Protocol) {
			from = max(from, d.LedgerMS/1000)
		}
		began := slices.ContainsFunc(list, Membership.lasts)
		if !isRight && Stays.In(d.Protocol) { // a cohort that was empty for a time keeps its past
			began = len(list) > 0
		}
		if d.Lists[name] = withMembers(list, patients, from, began); len(d.Lists[name]) == 0 {
			delete(d.Lists, name)
		}
	}
}

// withMembers returns the list changed to hold exactly the given patients from a time on. Unless the
// list began earlier, they are its first members.
func withMembers(list []Membership, patients []record.Pseudonym, from uint64, began bool) (out []Membership) {
	there := map[record.Pseudonym]bool{}
	for _, s := range list {
		switch {
		case !began && contains(patients, s.Patient):
			continue
		case s.lasts() && !contains(patients, s.Patient):
			s.To = from
		case s.lasts():
			there[s.Patient] = true
		}
		if s.From < s.To {
			out = append(out, s)
		}
	}
	if !began {
		from = 0
	}
	for _, p := range patients {
		if !there[p] {
			out = append(out, Membership{Patient: p, From: from, To: record.Always})
		}
	}
	slices.SortStableFunc(out, func(a, b Membership) int { return bytes.Compare(a.Patient[:], b.Patient[:]) })
	return out
}

// Memberships returns the periods of membership in a cohort, clipped to a window and sorted by patient
// and time.
func (s *State) Memberships(cohort string, w record.Span) (out []Membership) {
	for _, x := range s.d.Lists[cohort] {
		if in, ok := x.within(w); ok {
			out = append(out, in)
		}
	}
	return out
}

// HadCohorts reports whether any cohort has ever had a member.
func (s *State) HadCohorts() bool { return len(s.d.Lists) > 0 }

// Edges returns the times at which a segment of a patient can begin or end although no window does,
// in Unix seconds and in no order. A gateway that thins out old sums must keep those at these times.
func (s *State) Edges(p record.Pseudonym) (out []uint64) {
	for _, stay := range s.d.Stays[p] {
		out = append(out, stay.From, stay.To)
	}
	for _, list := range s.d.Lists {
		for _, m := range list {
			if m.Patient == p {
				out = append(out, m.From, m.To)
			}
		}
	}
	out = slices.DeleteFunc(out, func(at uint64) bool { return at == 0 || at == record.Always })
	for i := range out {
		out[i] = epochStart(out[i])
	}
	return out
}

// PatientsOf returns the patients of a query, sorted: those that it names, or the members of its
// cohort at any time in its window.
func (s *State) PatientsOf(q *record.Query) (out []record.Pseudonym) {
	if q.Cohort == "" {
		return q.Pseudonyms
	}
	window := q.Window()
	out = slices.Grow(out, len(s.settings.cohorts[q.Cohort].patients)) // not for all former members: a query keeps the array
	for _, x := range s.d.Lists[q.Cohort] {
		if _, ok := x.within(window); ok {
			out = append(out, x.Patient)
		}
	}
	if len(out) == 0 {
		return nil
	}
	return slices.Compact(out)
}

// pinPolicies records the leaves from which a replay derives the members of q's cohort: the superseded
// POLICYs that were in force during or after its window, and the CUTs that date the changes.
func (s *State) pinPolicies(q *Query) {
	next := s.d.Policy
	for _, p := range slices.Backward(s.d.Policies) {
		if next.From <= q.Record.From {
			break
		}
		s.pinCuts(q, next.TimeCut)
		if next = p; p.Leaf != 0 {
			q.Policies = append(q.Policies, p.Leaf)
		}
	}
	slices.Reverse(q.Policies)
}
