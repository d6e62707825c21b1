package strip

import (
	"slices"

	"statnet/ecg/event"
)

// maxEpisodes is how many episodes of AF can touch an epoch: seven whole ones, and one at each bound.
const maxEpisodes = 9

// IsAtrial reports whether an event is of a kind that notes of version 2 lack.
func IsAtrial(e event.Event) bool { return isAF(e) || e.Kind == event.SupraventricularTachycardia }

func isAF(e event.Event) bool { return e.Kind == event.AtrialFibrillation }

// partition returns the events that match, and the others.
func partition(events []event.Event, match func(event.Event) bool) (matching, others []event.Event) {
	for _, e := range events {
		if match(e) {
			matching = append(matching, e)
		} else {
			others = append(others, e)
		}
	}
	return matching, others
}

// afEpisodes joins the AF among the events of one epoch, and returns the episodes with their pieces.
// It leaves out AF that is too short to count even if both neighbouring epochs continue it.
func afEpisodes(events []event.Event) (episodes, pieces []event.Event) {
	af, _ := partition(events, isAF)
	if len(af) == 0 {
		return nil, nil
	}
	begin := af[0].From / epochUs * epochUs
	neighbours := []event.Event{
		{Kind: event.AtrialFibrillation, From: begin - epochUs, To: begin},
		{Kind: event.AtrialFibrillation, From: begin + epochUs, To: begin + 2*epochUs},
	}
	joined, _ := partition(event.Join(slices.Concat(events, neighbours)), isAF)
	for _, e := range joined {
		if own, _ := partition(af, func(p event.Event) bool { return e.From <= p.From && p.To <= e.To }); len(own) > 0 {
			episodes, pieces = append(episodes, span(own, e.Rate)), append(pieces, own...)
		}
	}
	return episodes, pieces
}

// span returns one event from the start of the first piece to the end of the last.
func span(pieces []event.Event, rate int) event.Event {
	e := pieces[0]
	for _, p := range pieces[1:] {
		e.From, e.Continued = min(e.From, p.From), e.Continued || p.Continued
		e.To, e.Continues = max(e.To, p.To), e.Continues || p.Continues
	}
	e.Rate = rate
	return e
}

// addAtrial adds the AF and SVT among all events of an epoch to the summary of the others, none of
// which loses its slot. AF always fits, and SVT takes the remaining slots.
//
// The querier joins pieces of AF across the unread time between them. If either lacks slots, they
// are joined here instead; the total still has the time of the pieces alone.
func addAtrial(s *event.Summary, all []event.Event, begin int64) {
	episodes, af := afEpisodes(all)
	svt, _ := partition(all, func(e event.Event) bool { return e.Kind == event.SupraventricularTachycardia })
	addTotals(s, slices.Concat(af, svt))
	unlisted := func(e event.Event) bool { return e.Kind.Unread() && !slices.Contains(s.Events, e) }
	if len(af) > maxEpisodes || slices.ContainsFunc(all, unlisted) {
		af, s.Totals[event.AtrialFibrillation].Count = episodes, len(episodes)
	}
	s.Events = append(s.Events, fillSlots(af, begin, maxEpisodes)...)
	s.Events = append(s.Events, fillSlots(svt, begin, version3Slots-len(s.Events))...)
}

// WithoutAtrial returns the summary that notes of version 2 have of the same epoch. It is nil unless
// the ECG was analysed.
func WithoutAtrial(s *event.Summary) *event.Summary {
	if s == nil || s.Scope == event.IntervalsOnly {
		return nil
	}
	out := &event.Summary{VentricularBeats: s.VentricularBeats}
	_, out.Events = partition(s.Events, IsAtrial)
	copy(out.Totals[:version2Kinds], s.Totals[:])
	return out
}
