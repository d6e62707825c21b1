package fsm

import (
	"slices"

	"statnet/chain/record"
)

// Blind reports whether the recorded epochs in the query's sum are unknown: it has no proofs and
// predates [DeclaredEpochs]. Disclosure control allows no later sum to split a blind result.
func (q *Query) Blind() bool {
	return !q.Proven() && q.registered() && !q.Has(DeclaredEpochs)
}

// BlindWindow reports whether a blind result restricts q, and returns the window of one query that
// lifts the restriction for all blind results about q's patients. It ignores results that no query
// can cover any more, because they precede the proofs or contain a patient for whose
// earlier time no gateway answers.
func (s *State) BlindWindow(q *record.Query) (window record.Span, restricts bool) {
	released, patients := s.ReleasedQueries(0), s.PatientsOf(q)
	window = record.Span{From: record.Always}
	for i, old := range released {
		w := old.Record.Window()
		if !old.Blind() || len(intersect(old.included, patients)) == 0 {
			continue
		}
		coverable := w.From >= s.d.ProofsFrom && !slices.ContainsFunc(old.included, s.leftBeforeUpgrade)
		if !coverable {
			continue
		}
		if !slices.ContainsFunc(released[i+1:], old.coveredBy) {
			window = record.Span{From: min(window.From, w.From), To: max(window.To, w.To)}
			restricts = restricts || !w.Intersect(q.Window()).Empty()
		}
	}
	if !restricts {
		return record.Span{}, false
	}
	from, to := s.Grain(window.From), s.Grain(window.To)
	return record.Span{From: window.From / from * from, To: (window.To + to - 1) / to * to}, true
}

// leftBeforeUpgrade reports whether no gateway answers for a patient's time before [Stays].
func (s *State) leftBeforeUpgrade(p record.Pseudonym) bool {
	stay, _ := s.stayAt(p, 0)
	return !s.settings.answers(stay.Gateway)
}

// coveredBy reports whether one sum of a later result, with known epochs, contains all of q's.
func (q *Query) coveredBy(later *Query) bool {
	if later.Blind() || !anyContains(Windows(later.Record), q.Record.Window()) {
		return false
	}
	return !slices.ContainsFunc(q.included, func(p record.Pseudonym) bool {
		return !contains(later.included, p) || !allWithin(q.Record.Spans(p), later.Record.Spans(p))
	})
}

// anyContains reports whether one of the spans contains x.
func anyContains(spans []record.Span, x record.Span) bool {
	return slices.ContainsFunc(spans, func(s record.Span) bool { return s.Contains(x) })
}

// allWithin reports whether each inner span lies in one of the outer ones.
func allWithin(inner, outer []record.Span) bool {
	return !slices.ContainsFunc(inner, func(x record.Span) bool { return !anyContains(outer, x) })
}
