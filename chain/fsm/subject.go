package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"statnet/chain/record"
	"statnet/stat"
)

// A QUERY states its own subject: the digest of its patients, and their stays in the window. The
// state machine accepts only the subject that it derives itself. Every later reader, such as a receipt
// or the release history, can then work from the record without the policies that led to it.

// SetSubject fills in the cohort digest and the stays that a query of this querier must state now.
func (s *State) SetSubject(querier string, q *record.Query) {
	patients := s.PatientsOf(q)
	q.CohortHash, q.Stays = record.CohortDigest(patients), s.staysToState(querier, q, patients)
}

// checkSubject refuses a query that states other stays than the ledger has. An excerpt of a ledger
// lacks the history to derive them, and relies on the quorum that logged the query.
func (s *State) checkSubject(querier string, q *record.Query, patients []record.Pseudonym) error {
	switch {
	case len(q.Stays) > 0 && !s.Has(Stays):
		return refuse(Unsupported, "QUERY: stays need protocol version %d", Stays.Since())
	case !s.replay && !slices.Equal(q.Stays, s.staysToState(querier, q, patients)):
		return refuse(Stale, "QUERY: states other stays than its patients have in the window")
	}
	return nil
}

// staysToState returns [record.Query.Stays]. If the query is individual-level, it marks the stays to which
// the querier has no right, so that they enter no result that disclosure control does not audit.
func (s *State) staysToState(querier string, q *record.Query, patients []record.Pseudonym) (out []record.Stay) {
	if !s.Has(Stays) {
		return nil
	}
	rights := s.rightsOf(querier, q)
	periods, list := []record.Span{q.Window()}, s.d.Lists[q.Cohort]
	for _, p := range patients {
		if q.Cohort != "" {
			periods, list = s.appendPeriods(periods[:0], list, p, q.Window())
			wholeWindow := len(periods) == 1 && periods[0] == q.Window()
			if len(rights.grants) == 0 && !s.moved[p] && wholeWindow {
				continue // withoutDefaults would remove her stay, and it affects no other
			}
		}
		out = s.appendStays(out, p, periods, q.Window(), rights)
	}
	if q.Cohort != "" && !rights.coverAll(out) && !rights.namePresent(q.Cohort) {
		for i, x := range out {
			if x.Covered() || x.Access == record.NoRight {
				out[i].Access = record.Granted
			}
		}
	}
	return s.settings.withoutDefaults(out, q.Window())
}

// appendPeriods appends the parts of a window in which a cohort's list has a patient, in whole epochs. It
// also returns the part of the list that has the later patients.
func (s *State) appendPeriods(out []record.Span, list []Membership, p record.Pseudonym, window record.Span) ([]record.Span, []Membership) {
	for ; len(list) > 0 && bytes.Compare(list[0].Patient[:], p[:]) <= 0; list = list[1:] {
		m, ok := list[0].within(window)
		if !ok || m.Patient != p {
			continue
		}
		if next, n := s.spanOfMembership(m), len(out); n > 0 && out[n-1].To >= next.From {
			out[n-1].To = max(out[n-1].To, next.To)
		} else {
			out = append(out, next)
		}
	}
	return out, list
}

// appendStays appends the parts of a patient's stays that lie in the periods, or one entry that says
// that there are none.
func (s *State) appendStays(out []record.Stay, p record.Pseudonym, periods []record.Span, window record.Span, r rights) []record.Stay {
	first := len(out)
	for _, stay := range s.d.Stays[p] {
		span, access := stay.Span(), r.access(p, stay)
		if stay.endedBeforeUpgrade() {
			// The heir's gateway answers for all that it recorded before the upgrade.
			if heir, _ := s.stayAt(p, 0); stay.Gateway != heir.Gateway {
				span, access = record.Span{From: epochStart(stay.Began), To: epochEnd(stay.Ended)}, record.BeforeUpgrade
			}
		}
		for _, period := range periods {
			if in := span.Intersect(period); !in.Empty() {
				out = append(out, record.Stay{Patient: p, Gateway: gatewayID(stay.Gateway), From: in.From, To: in.To, Access: access})
			}
		}
	}
	if len(out) == first {
		return append(out, record.Stay{Patient: p, From: window.From, To: window.To, Access: record.NotAdmitted})
	}
	slices.SortStableFunc(out[first:], func(a, b record.Stay) int { return cmp.Compare(a.From, b.From) })
	return out
}

// withoutDefaults removes the patients who spent the whole window at their present gateway, which a
// QUERY need not state.
func (cfg *settings) withoutDefaults(stays []record.Stay, window record.Span) (out []record.Stay) {
	for i, x := range stays {
		first := i == 0 || stays[i-1].Patient != x.Patient
		last := i+1 == len(stays) || stays[i+1].Patient != x.Patient
		wholeWindow := x.Access == record.Granted && x.Span() == window
		onlyStay := first && last && wholeWindow
		if !onlyStay || x.Gateway != gatewayID(cfg.placements[x.Patient].gateway) {
			out = append(out, x)
		}
	}
	return out
}

// rights holds the rules by which a querier could run a query on single patients.
type rights struct {
	cfg    *settings
	grants []grant
	now    uint64 // ledger time, Unix seconds
}

func (s *State) rightsOf(querier string, q *record.Query) rights {
	spec, _ := stat.ParseSpec(q.Statistic, q.Params) // no rule covers a malformed one
	return rights{cfg: s.settings, grants: s.settings.namingGrants(querier, spec, q), now: s.d.LedgerMS / 1000}
}

// names reports whether the querier may read every stay of a patient.
func (r rights) names(p record.Pseudonym) bool {
	return slices.ContainsFunc(r.grants, func(g grant) bool { return contains(g.named, p) })
}

// access returns the ground on which the querier may read a stay, or [record.NoRight].
func (r rights) access(p record.Pseudonym, stay Stay) record.Access {
	if r.names(p) {
		return record.Granted
	}
	if slices.ContainsFunc(r.grants, func(g grant) bool { return g.keeps(p, stay.Admission, r.now) }) {
		return record.GrantedFormer
	}
	return record.NoRight
}

// coverAll reports whether the querier may read some of the stays, and all for which a gateway answers.
func (r rights) coverAll(stays []record.Stay) bool {
	return slices.ContainsFunc(stays, record.Stay.Covered) &&
		!slices.ContainsFunc(stays, func(x record.Stay) bool { return x.Access == record.NoRight && r.cfg.answers(gatewayPath(x.Gateway)) })
}

// namePresent reports whether the querier is the treating doctor of a cohort: she may name each
// present member whose gateway answers.
func (r rights) namePresent(cohort string) bool {
	present := r.cfg.cohorts[cohort].patients
	return slices.ContainsFunc(present, r.names) &&
		!slices.ContainsFunc(present, func(p record.Pseudonym) bool { return !r.names(p) && r.cfg.answers(r.cfg.placements[p].gateway) })
}
