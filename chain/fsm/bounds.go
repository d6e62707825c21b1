package fsm

import (
	"slices"
	"sort"

	"statnet/chain/record"
)

// A chain of commitments belongs to one stay. A move or a readmission starts a new chain and leaves
// the earlier ones as they are. Within a stay, a gateway that cannot open its last commitment resets
// the chain, and answers then use only the part after the reset.

// ChainID identifies the chain of one stay in the current state. Before [Stays] a patient has one chain.
type ChainID struct {
	Patient record.Pseudonym
	Span    record.Span // Unix seconds
}

// ChainAt returns the chain to which a patient's commitment of an epoch belongs.
func (s *State) ChainAt(p record.Pseudonym, epoch uint64) ChainID {
	return s.chainAt(s.Has(Stays), p, epoch*record.WindowGrain)
}

// ChainOfSpan returns the chain whose commitments a query opens for a span of a patient's time.
func (s *State) ChainOfSpan(q *Query, p record.Pseudonym, span record.Span) ChainID {
	return s.chainAt(q.Has(Stays), p, span.From)
}

func (s *State) chainAt(byStay bool, p record.Pseudonym, at uint64) ChainID {
	if !byStay {
		return ChainID{p, record.Span{To: record.Always}}
	}
	stay, _ := s.stayAt(p, at)
	return ChainID{p, stay.Span()}
}

// Head returns the newest accepted commitment of a chain, or the zero [Link] if there is none.
func (s *State) Head(c ChainID) Link { return s.linkBefore(c, record.Always, s.d.Size) }

// HeadAt returns the [State.Head] of a patient's latest stay at a gateway.
func (s *State) HeadAt(gateway string, p record.Pseudonym) Link {
	for _, stay := range slices.Backward(s.d.Stays[p]) {
		if stay.Gateway == gateway && !stay.Span().Empty() {
			return s.Head(ChainID{p, stay.Span()})
		}
	}
	return Link{}
}

// linkBefore returns a chain's newest commitment to an epoch before a Unix time that was accepted
// below leaf, even if the chain was reset afterwards.
func (s *State) linkBefore(c ChainID, at, leaf uint64) Link {
	if s.commitments == nil {
		if s.Proofs() { // an empty chain would make every honest proof invalid
			panic("fsm: a state without an index was asked for a commitment")
		}
		return Link{}
	}
	l := s.commitments.Newest(c.Patient, min(min(at, c.Span.To)/record.WindowGrain, maxEpochNumber), leaf)
	if l.Epoch*record.WindowGrain < c.Span.From {
		return Link{}
	}
	return l
}

// Bound holds the two commitments that enclose a span of a patient's time. The patient's
// contribution is the difference between the states committed in End and Start.
type Bound struct {
	Patient    record.Pseudonym
	Span       record.Span // Unix seconds
	Start, End Link        // the zero Link is the start of the chain
}

// recorded reports whether the span has a commitment to an epoch that is not beatless.
func (b Bound) recorded() bool {
	return b.Start.Epoch != b.End.Epoch && b.End.LastRecorded() > b.Start.Epoch
}

// Bounds returns the bounds that an answer about the given segments must open, in their order. There
// is one for each segment that has a commitment. An ANSWER must omit a patient without any.
//
// A bound consists of the newest commitments before the span's start and before its end that were
// accepted below the QUERY's leaf. They are fixed once the QUERY is logged, so gateways, verifiers
// and readers agree whenever they look. Commitments from before a reset of the chain are ignored.
//
// A span with only beatless epochs counts in a trend but not in a sum, where it would add a
// patient to the minimum cohort.
func (s *State) Bounds(q *Query, segments []Segment) (out []Bound) {
	for _, x := range segments {
		b := s.boundOf(s.ChainOfSpan(q, x.Patient, x.Span), x.Span, q.Leaf)
		countsInTrend := q.Trend() && b.Start.Epoch != b.End.Epoch
		if b.recorded() || countsInTrend {
			out = append(out, b)
		}
	}
	return out
}

// boundOf returns the commitments since the chain's last reset that enclose a span, as accepted
// below leaf.
func (s *State) boundOf(c ChainID, span record.Span, leaf uint64) Bound {
	reset := s.linkBefore(c, record.Always, leaf).First
	sinceReset := func(at uint64) Link {
		if l := s.linkBefore(c, at, leaf); l.First == reset {
			return l
		}
		return Link{}
	}
	return Bound{Patient: c.Patient, Span: span, Start: sinceReset(span.From), End: sinceReset(span.To)}
}

// CellBounds divides a bound by the cells of a profile, so that each End is the next Start. Cells
// outside its span are empty.
func (s *State) CellBounds(q *Query, b Bound) (out []Bound) {
	cells, _ := q.cells()
	chain := s.ChainOfSpan(q, b.Patient, b.Span)
	for _, w := range cells {
		in := func(at int64) uint64 { return min(max(uint64(at), b.Span.From), b.Span.To) }
		out = append(out, s.boundOf(chain, record.Span{From: in(w.From), To: in(w.To)}, q.Leaf))
	}
	return out
}

// Opened returns the commitments of the bounds as an ANSWER lists them in key 11. They are public
// inputs of its proofs.
func Opened(bounds []Bound) []record.Opened {
	out := make([]record.Opened, len(bounds))
	for i, b := range bounds {
		out[i] = record.Opened{Start: b.Start.Commitment, End: b.End.Commitment}
	}
	return out
}

// resetIn reports whether a segment has a commitment from before the last reset of its chain.
func (s *State) resetIn(q *Query, x Segment) bool {
	c := s.ChainOfSpan(q, x.Patient, x.Span)
	reset := s.linkBefore(c, record.Always, q.Leaf).First
	if reset == 0 {
		return false
	}
	after := func(epochs int) Link { return s.linkBefore(c, x.From+uint64(epochs+1)*record.WindowGrain, q.Leaf) }
	epochs := int((x.To - x.From) / record.WindowGrain)
	oldest := sort.Search(epochs, func(i int) bool { l := after(i); return l.Epoch != 0 && l.Epoch*record.WindowGrain >= x.From })
	return oldest < epochs && after(oldest).First != reset
}
