package disclosure

import (
	"cmp"
	"slices"
	"sort"

	"statnet/chain/record"
)

// Span is a half-open interval of epochs.
type Span struct{ From, To uint64 }

// epochsOf converts a span of Unix seconds.
func epochsOf(s record.Span) Span {
	return Span{s.From / record.WindowGrain, s.To / record.WindowGrain}
}

func (s Span) empty() bool { return s.From >= s.To }

func (s Span) intersect(o Span) Span { return Span{max(s.From, o.From), min(s.To, o.To)} }

// length returns the number of epochs. No window has more than an int can count.
func (s Span) length() int {
	if s.empty() {
		return 0
	}
	return int(s.To - s.From)
}

// Sum describes the content of an encrypted total: the recorded epochs of each patient in it. Every
// patient has at least one span, and the spans are ascending and do not touch.
type Sum map[record.Pseudonym][]Span

// Add appends a span that begins no earlier than the patient's other spans.
func (s Sum) Add(p record.Pseudonym, x Span) {
	if !x.empty() {
		s[p] = appendSpan(s[p], x)
	}
}

// set replaces the spans of a patient.
func (s Sum) set(p record.Pseudonym, spans []Span) {
	if len(spans) == 0 {
		delete(s, p)
		return
	}
	s[p] = spans
}

// Epochs returns the number of epochs, summed over all patients.
func (s Sum) Epochs() (n int) {
	for _, spans := range s {
		for _, x := range spans {
			n += x.length()
		}
	}
	return n
}

// within returns the part of the sum that lies in a window.
func (s Sum) within(w Span) Sum {
	out := make(Sum, len(s))
	for p, spans := range s {
		out.set(p, clip(spans, w))
	}
	return out
}

// appendSpan joins x to the last span if they touch or overlap.
func appendSpan(spans []Span, x Span) []Span {
	if n := len(spans); n > 0 && x.From <= spans[n-1].To {
		spans[n-1].To = max(spans[n-1].To, x.To)
		return spans
	}
	return append(spans, x)
}

// overlapping returns the ascending spans that have an epoch in w, uncut and without a copy.
func overlapping(spans []Span, w Span) []Span {
	if w.empty() {
		return nil
	}
	spans = spans[sort.Search(len(spans), func(i int) bool { return spans[i].To > w.From }):]
	return spans[:sort.Search(len(spans), func(i int) bool { return spans[i].From >= w.To })]
}

// clip returns the parts of the ascending spans that lie in w.
func clip(spans []Span, w Span) []Span {
	out := slices.Clone(overlapping(spans, w))
	if n := len(out); n > 0 {
		out[0] = out[0].intersect(w)
		out[n-1] = out[n-1].intersect(w)
	}
	return out
}

// minus returns the epochs of a that are not in b. Both are ascending.
func minus(a, b []Span) (out []Span) {
	for _, x := range a {
		for _, hole := range overlapping(b, x) {
			if x.From < hole.From {
				out = append(out, Span{x.From, hole.From})
			}
			x.From = hole.To
		}
		if !x.empty() {
			out = append(out, x)
		}
	}
	return out
}

// union returns the epochs that are in a or in b.
func union(a, b []Span) (out []Span) {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y Span) int { return cmp.Compare(x.From, y.From) })
	for _, x := range all {
		out = appendSpan(out, x)
	}
	return out
}

// intersects reports whether a and b have an epoch in common.
func intersects(a, b []Span) bool {
	return slices.ContainsFunc(a, func(x Span) bool { return len(overlapping(b, x)) > 0 })
}
