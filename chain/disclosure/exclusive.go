package disclosure

import (
	"fmt"
	"slices"

	"statnet/chain/fsm"
	"statnet/chain/record"
)

// A result of the statistic patients weights each patient's epochs by a factor of her own, which no
// verifier knows. [Groups] therefore does not describe it, and it is exclusive instead:
//
//  1. Its recorded epochs are in no other audited result, earlier or later.
//  2. Its patients are in no other audited result of this statistic, whatever the window. Ten patients for
//     one hour, and the same ten with a newcomer for the next, would show whether she is irregular.
//
// An exact repeat, which has the same window and epochs, and proofs if the first had them, is exempt from
// both rules. The result is released whole or not at all, and must also pass [Plan] unchanged.

// exclusiveResult is a released result of the statistic patients.
type exclusiveResult struct {
	id     record.Hash // of its first query
	window Span
	sum    Sum
	proven bool
}

func exclusiveResultOf(q *fsm.Query, s Sum) exclusiveResult {
	return exclusiveResult{q.ID, epochsOf(q.Record.Window()), s, q.Proven()}
}

// addExclusive records a result of the statistic patients that was released to a querier.
func (h *History) addExclusive(to string, r exclusiveResult) {
	h.AddResult(to, r.sum, false)
	if !h.repeatsExclusive(r) {
		h.exclusive = append(h.exclusive, r)
	}
}

func (h *History) repeatsExclusive(next exclusiveResult) bool {
	return slices.ContainsFunc(h.exclusive, func(r exclusiveResult) bool { return r.isWithin(next) && len(r.sum) == len(next.sum) })
}

// isWithin reports whether next would repeat r without the patients whom r lacks.
func (r exclusiveResult) isWithin(next exclusiveResult) bool {
	for p, spans := range r.sum {
		if !slices.Equal(spans, next.sum[p]) {
			return false
		}
	}
	return r.window == next.window && r.proven == next.proven
}

// withoutExclusive returns the part of s that another statistic may contain. A nil history keeps all of it.
func (h *History) withoutExclusive(s Sum) Sum {
	if h == nil || len(h.exclusive) == 0 {
		return s
	}
	out := make(Sum, len(s))
	for p, spans := range s {
		for _, r := range h.exclusive {
			spans = minus(spans, r.sum[p])
		}
		out.set(p, spans)
	}
	return out
}

// exclusiveWithTimeOf returns the id of an exclusive result that shares an epoch with s, or the zero hash.
func (h *History) exclusiveWithTimeOf(s Sum) record.Hash {
	if h == nil {
		return record.Hash{}
	}
	for _, r := range h.exclusive {
		for p, spans := range r.sum {
			if intersects(spans, s[p]) {
				return r.id
			}
		}
	}
	return record.Hash{}
}

// exclusiveWithPatientOf returns the id of an exclusive result that shares a patient with s, or the zero hash.
func (h *History) exclusiveWithPatientOf(s Sum) record.Hash {
	for _, r := range h.exclusive {
		for p := range r.sum {
			if s[p] != nil {
				return r.id
			}
		}
	}
	return record.Hash{}
}

// released returns the part of s that is in a released result.
func (h *History) released(s Sum) Sum {
	out := Sum{}
	for p, spans := range s {
		for x := range h.all.Groups.split(p, spans) {
			if x.group != unreleased {
				out.Add(p, x.Span)
			}
		}
	}
	return out
}

// obstacle is the reason against a result of the statistic patients. The zero value is no reason.
type obstacle struct {
	refusal *fsm.Refusal
	near    record.Hash // the earlier result that is in the way, if there is one
}

// beside returns the obstacle that an earlier result is.
func beside(earlier record.Hash, why string) obstacle {
	text := fmt.Sprintf("an earlier result %s%x) %s", fsm.OverlapPrefix, earlier[:8], why)
	return obstacle{&fsm.Refusal{Code: fsm.PolicyRule, Rule: "P5", Text: text}, earlier}
}

func tooLittleCover(format string, args ...any) obstacle {
	return obstacle{refusal: &fsm.Refusal{Code: fsm.PolicyRule, Rule: "P3", Text: fmt.Sprintf(format, args...)}}
}

// obstacleTo returns what forbids the query's result of the statistic patients, if its content is s.
func (a *audit) obstacleTo(s Sum) obstacle {
	h, q := a.history, a.query.Record
	if h != nil && !h.repeatsExclusive(exclusiveResultOf(a.query, s)) {
		if earlier := h.exclusiveWithPatientOf(s); earlier != (record.Hash{}) {
			return beside(earlier, "has counted some of these patients, and a patient is in only one result of the statistic patients")
		}
		if taken := h.released(s); len(taken) > 0 {
			return beside(nearestReleased(a.state, q, taken), "contains some of this time, and the statistic patients shares its time with no other result")
		}
	}
	switch isolated := a.countIsolated(); {
	case len(s) < int(a.query.Minimum):
		return tooLittleCover("only %d patients recorded in this window, and the query requires %d", len(s), a.query.Minimum)
	case isolated > 0:
		return tooLittleCover("the result would isolate the %d patients that the querier may not query by name", isolated)
	case Plan(s, a.audiences(h)).Epochs() < s.Epochs():
		return tooLittleCover("too few patients have nearly all of the recorded time that a reader may not query by name, and the statistic " +
			"patients suppresses nothing: query a window in which they recorded about equally long, or a larger cohort")
	}
	return obstacle{}
}

// planWhole plans a query of the statistic patients, which has no gaps.
func (a *audit) planWhole() *Planned {
	q := *a.query.Record
	q.Without = nil
	p := &Planned{Query: &q, Wanted: a.possible.Epochs(), Left: a.possible.Epochs()}
	if len(a.possible) == 0 { // the gateways report that there is no data
		return p
	}
	if x := a.obstacleTo(a.expectedContent()); x.refusal != nil {
		p.Left, p.Near, p.refusal = 0, x.near, x.refusal
	}
	return p
}

// expectedContent returns the content that a query of the statistic patients is planned for. Only an answer shows
// that a committed patient is erased, so a first attempt that can repeat a result is expected to do so.
func (a *audit) expectedContent() Sum {
	if a.history == nil || a.query.Record.After != (record.Hash{}) {
		return a.possible
	}
	for _, r := range a.history.exclusive {
		if r.isWithin(exclusiveResultOf(a.query, a.possible)) && len(r.sum) >= int(a.query.Minimum) {
			return r.sum
		}
	}
	return a.possible
}
