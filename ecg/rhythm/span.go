package rhythm

import (
	"slices"
	"time"

	"statnet/ecg/rhythm/measure"
)

// samplesIn converts a duration.
func samplesIn(d time.Duration) int { return int(d / (measure.Step * time.Microsecond)) }

func intersect(a, b span) span { return span{From: max(a.From, b.From), To: min(a.To, b.To)} }

func inEpoch(s span) span { return intersect(s, span{From: epochFrom, To: epochTo}) }

// crosses reports whether a span has samples on both sides of a bound.
func crosses(s span, bound int) bool { return s.From < bound && bound < s.To }

// secondsOf returns the range of the window's seconds that a span touches.
func secondsOf(s span) (from, to int) {
	from = min(max(0, s.From/hz), seconds)
	return from, max(from, min(seconds, (s.To+hz-1)/hz))
}

// stretches returns the spans of the seconds for which is holds, joined across up to bridge seconds.
func stretches(bridge int, is func(second int) bool) (out []span) {
	for i := range seconds {
		if is(i) {
			out = appendJoined(out, span{From: i * hz, To: (i + 1) * hz}, bridge*hz)
		}
	}
	return out
}

// appendJoined appends s, which does not begin before the last span, or joins it to that across up to bridge samples.
func appendJoined(spans []span, s span, bridge int) []span {
	if n := len(spans); n > 0 && s.From-spans[n-1].To <= bridge {
		spans[n-1].To = max(spans[n-1].To, s.To)
		return spans
	}
	return append(spans, s)
}

// joinSpans sorts spans, and joins those that are at most bridge samples apart.
func joinSpans(spans []span, bridge int) (out []span) {
	slices.SortFunc(spans, func(x, y span) int { return x.From - y.From })
	for _, s := range spans {
		out = appendJoined(out, s, bridge)
	}
	return out
}

// without returns what remains of s outside the ascending spans.
func without(s span, spans []span) (out []span) {
	for _, cut := range spans {
		if intersect(s, cut).Len() <= 0 {
			continue
		}
		if cut.From > s.From {
			out = append(out, span{From: s.From, To: cut.From})
		}
		s.From = cut.To
	}
	if s.Len() > 0 {
		out = append(out, s)
	}
	return out
}

// count returns for how many of the seconds that a span touches is holds.
func count(s span, is func(second int) bool) (n int) {
	for from, to := secondsOf(s); from < to; from++ {
		if is(from) {
			n++
		}
	}
	return n
}

// mark sets the seconds that a span touches.
func mark(flags *[seconds]bool, s span) {
	for from, to := secondsOf(s); from < to; from++ {
		flags[from] = true
	}
}
