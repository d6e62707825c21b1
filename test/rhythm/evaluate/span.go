package evaluate

import (
	"cmp"
	"slices"
)

// Span is a stretch of a record, in seconds from its first sample.
type Span struct{ From, To float64 }

// Length returns the span's duration in seconds.
func (s Span) Length() float64 { return s.To - s.From }

// Spans is a set of stretches, in any order; they may overlap.
type Spans []Span

// Merge returns the spans in order, with those joined that are at most gap seconds apart.
func (all Spans) Merge(gap float64) (merged Spans) {
	for _, s := range slices.SortedFunc(slices.Values(all), func(a, b Span) int { return cmp.Compare(a.From, b.From) }) {
		if last := len(merged) - 1; last >= 0 && s.From-merged[last].To <= gap {
			merged[last].To = max(merged[last].To, s.To)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// Cover returns how many seconds of s lie in any of the spans.
func (all Spans) Cover(s Span) (seconds float64) {
	for _, m := range all.Merge(0) {
		seconds += max(0, min(s.To, m.To)-max(s.From, m.From))
	}
	return seconds
}

// Touch reports whether one of the spans comes within the matching window of s.
func (all Spans) Touch(s Span) bool {
	return slices.ContainsFunc(all, func(a Span) bool { return a.From-beatWindow <= s.To && s.From <= a.To+beatWindow })
}

// coverMost reports whether the spans cover more than half of s.
func (all Spans) coverMost(s Span) bool { return all.Cover(s) > s.Length()/2 }

// where returns the spans that meet a condition.
func (all Spans) where(keep func(Span) bool) Spans {
	return slices.DeleteFunc(slices.Clone(all), func(s Span) bool { return !keep(s) })
}

// count returns how many spans meet a condition.
func (all Spans) count(meets func(Span) bool) int { return len(all.where(meets)) }
