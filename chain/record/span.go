package record

import (
	"cmp"
	"math"
	"slices"
)

// Always is the end of an interval that has no end.
const Always = math.MaxUint64

// Span is a half-open interval of time. In a query it is in Unix seconds.
type Span struct{ From, To uint64 }

// Empty reports whether the span contains no time.
func (s Span) Empty() bool { return s.From >= s.To }

// Intersect returns the intersection of two spans, which may be empty.
func (s Span) Intersect(o Span) Span { return Span{max(s.From, o.From), min(s.To, o.To)} }

// Contains reports whether o lies within s.
func (s Span) Contains(o Span) bool { return s.From <= o.From && o.To <= s.To }

// onGrain reports whether the span consists of one or more whole epochs.
func (s Span) onGrain() bool { return !s.Empty() && s.From%WindowGrain == 0 && s.To%WindowGrain == 0 }

// precedes reports whether an interval of patient a that ends at end may come before one of patient b
// that begins at begin, in a list that is sorted by patient and time.
func precedes(a Pseudonym, end uint64, b Pseudonym, begin uint64) bool {
	if a != b {
		return comparePseudonyms(a, b) < 0
	}
	return end <= begin
}

// Join returns the union of the spans as spans that ascend and do not touch.
func Join(spans []Span) (out []Span) {
	for _, s := range sortedSpans(spans) {
		if n := len(out); n > 0 && s.From <= out[n-1].To {
			out[n-1].To = max(out[n-1].To, s.To)
		} else if !s.Empty() {
			out = append(out, s)
		}
	}
	return out
}

func sortedSpans(spans []Span) []Span {
	return slices.SortedFunc(slices.Values(spans), func(a, b Span) int { return cmp.Compare(a.From, b.From) })
}

// Subtract returns the parts of s that lie in none of the holes, ascending.
func Subtract(s Span, holes ...Span) (out []Span) {
	for _, h := range sortedSpans(holes) {
		if h = h.Intersect(s); h.Empty() {
			continue
		}
		if s.From < h.From {
			out = append(out, Span{s.From, h.From})
		}
		s.From = h.To
	}
	if !s.Empty() {
		out = append(out, s)
	}
	return out
}

// Gap is an interval of one patient's time that a query suppresses.
type Gap struct {
	_       struct{} `cbor:",toarray"`
	Patient Pseudonym
	From    uint64 // Unix seconds, multiple of 300
	To      uint64 // likewise, exclusive
}

// Span returns the gap's interval.
func (g Gap) Span() Span { return Span{g.From, g.To} }

// Window returns the interval that the query is about.
func (q *Query) Window() Span { return Span{q.From, q.To} }

// Spans returns the intervals that the query covers for a patient, ascending and disjoint: those of
// [Query.Covered] for each of her stays. There are none if the patient is suppressed entirely.
func (q *Query) Spans(p Pseudonym) (out []Span) {
	for _, stay := range q.StaysOf(p) {
		out = append(out, q.Covered(stay)...)
	}
	return out
}

// Covered returns the parts of a stay that the query covers: the stay minus its patient's gaps.
func (q *Query) Covered(stay Stay) []Span {
	if !stay.Covered() {
		return nil
	}
	var gaps []Span
	for _, g := range entriesOf(q.Without, stay.Patient, func(g Gap) Pseudonym { return g.Patient }) {
		gaps = append(gaps, g.Span())
	}
	return Subtract(stay.Span(), gaps...)
}

// checkGaps checks that the gaps lie in the window and are in canonical form: sorted, and with
// adjacent gaps of a patient merged.
func (q *Query) checkGaps() error {
	for i, g := range q.Without {
		if !g.Span().onGrain() || g.From < q.From || g.To > q.To {
			return malformed("QUERY: gap [%d, %d) is empty, outside the window or not on multiples of %d s", g.From, g.To, WindowGrain)
		}
		if i == 0 {
			continue
		}
		last := q.Without[i-1]
		if !precedes(last.Patient, last.To, g.Patient, g.From) {
			return malformed("QUERY: gaps are not ascending and disjoint")
		}
		if last.Patient == g.Patient && last.To == g.From {
			return malformed("QUERY: adjacent gaps are not merged")
		}
	}
	return nil
}
