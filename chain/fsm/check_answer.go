package fsm

import (
	"slices"

	"statnet/chain/record"
)

// CheckAnswer checks that an ANSWER opens the right commitments, and states an omission wherever it
// leaves committed time out. Verifiers call it, because [State.Step] has no access to commitments.
func (s *State) CheckAnswer(q *Query, gateway string, a *record.Answer) error {
	claimsNothing := a.Declined() && a.Outcome != record.DeclinedNoData
	if !q.Proven() || claimsNothing {
		return nil
	}
	bounds := s.Bounds(q, q.AnsweredSegments(gateway, a))
	samePatient := func(p record.Pseudonym, b Bound) bool { return p == b.Patient }
	if !slices.Equal(a.Opened, Opened(bounds)) || !slices.EqualFunc(a.AllPatients(), bounds, samePatient) {
		return refuse(Malformed, "ANSWER by %s: opens other commitments than its patients' newest in the queried time, or there are none", gateway)
	}
	if q.Trend() {
		if err := s.checkChains(gateway, q, a, bounds); err != nil {
			return err
		}
	}
	if n := len(s.UnstatedOmissions(q, gateway, a)); n > 0 && q.Has(Stays) {
		return refuse(Malformed, "ANSWER by %s: leaves out committed time of %d segments, and states no omission", gateway, n)
	}
	return nil
}

// UnstatedOmissions returns the gateway's segments of which an answer lacks committed time without stating an
// omission: it does not open them, or their chain was reset.
func (s *State) UnstatedOmissions(q *Query, gateway string, a *record.Answer) []Segment {
	answered := q.AnsweredSegments(gateway, a)
	return slices.DeleteFunc(q.SegmentsAt(gateway), func(x Segment) bool {
		stated := slices.ContainsFunc(a.OmissionsOf(x.Patient), func(o record.Omission) bool { return !o.Span().Intersect(x.Span).Empty() })
		unopened := !slices.Contains(answered, x) && len(s.Bounds(q, []Segment{x})) > 0
		lacksTime := unopened || s.resetIn(q, x)
		return stated || !lacksTime
	})
}

// checkOmissions checks that each omission of an answer lies in a segment of its gateway.
func (q *Query) checkOmissions(signer string, a *record.Answer, own []Segment) error {
	otherFormat := len(a.Omissions) > 0
	if q.Has(Stays) {
		otherFormat = a.Omitted > 0 || len(a.Anew) > 0
	}
	if otherFormat {
		return refuse(Unsupported, "ANSWER by %s: lists its omissions since protocol version %d, and counts them before", signer, Stays.Since())
	}
	for i, o := range a.Omissions {
		if !slices.ContainsFunc(own, func(x Segment) bool { return x.Patient == o.Patient && x.Contains(o.Span()) }) {
			return refuse(Malformed, "ANSWER by %s: omission %d is about time for which it was not asked", signer, i)
		}
	}
	return nil
}
