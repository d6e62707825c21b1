package record

import (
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

// Spans returns the intervals that the query covers for a patient: the window minus that patient's
// gaps, ascending and disjoint. There are none if the patient is suppressed entirely.
func (q *Query) Spans(p Pseudonym) (out []Span) {
	first, _ := slices.BinarySearchFunc(q.Without, p, func(g Gap, p Pseudonym) int { return comparePseudonyms(g.Patient, p) })
	left := q.Window()
	for _, g := range q.Without[first:] {
		if g.Patient != p {
			break
		}
		if before := (Span{left.From, g.From}); !before.Empty() {
			out = append(out, before)
		}
		left.From = g.To
	}
	if !left.Empty() {
		out = append(out, left)
	}
	return out
}

// checkGaps checks that the gaps lie in the window and are in canonical form: sorted, and with
// adjacent gaps of a patient merged.
func (q *Query) checkGaps() error {
	for i, g := range q.Without {
		if g.Span().Empty() || g.From < q.From || g.To > q.To || g.From%WindowGrain != 0 || g.To%WindowGrain != 0 {
			return malformed("QUERY: gap [%d, %d) is empty, outside the window or not on multiples of %d s", g.From, g.To, WindowGrain)
		}
		if i == 0 {
			continue
		}
		last := q.Without[i-1]
		if c := comparePseudonyms(last.Patient, g.Patient); c > 0 || c == 0 && last.To >= g.From {
			return malformed("QUERY: gaps are not ascending and disjoint")
		}
	}
	return nil
}
