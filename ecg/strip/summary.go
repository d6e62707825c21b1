package strip

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"statnet/ecg/event"
)

// A summary is encoded in SummarySize bytes, whatever it holds. Integers are big endian.
//
//	count (1)   slots (16 × 6)   totals (9 × 3)   ventricular beats (2)
//
//	slot    kind (4 bits) continued (1) continues (1) from (15) to (15) rate (12); unused: zero
//	total   count (1) seconds (2), in the order of the kinds
const (
	// Slots is how many events the notes of an epoch list: the worst of each kind, and seven more.
	Slots = 16

	// SummarySize is the length of an encoded summary.
	SummarySize = 1 + Slots*slotSize + version2Kinds*3 + 2

	version2Kinds = 9 // notes of version 2 know the kinds up to event.Artefact

	slotSize = 6
	tick     = 10_000 // µs: the resolution of a slot's times
	maxBPM   = 1<<12 - 1
)

// Summarise returns what the notes keep of an epoch's events. Times are rounded outwards to 10 ms.
// The worst event of each kind gets a slot first, then each piece that may join one of a neighbouring
// epoch, then the rest by urgency. The totals count all events and pieces, listed or not.
func Summarise(e event.Epoch) *event.Summary {
	begin := e.Number * epochUs
	s := &event.Summary{VentricularBeats: min(len(e.VentricularBeats), math.MaxUint16)}
	var all []event.Event
	var lasted [event.Kinds]int64
	for _, v := range e.Events {
		if v, ok := roundToSlot(v, begin); ok {
			all = append(all, v)
			lasted[v.Kind] += v.To - v.From
			s.Totals[v.Kind] = event.Total{Count: min(s.Totals[v.Kind].Count+1, math.MaxUint8),
				Seconds: int(min(round(lasted[v.Kind], second), math.MaxUint16))}
		}
	}
	s.Events = fillSlots(all, begin)
	slices.SortFunc(s.Events, func(a, b event.Event) int { return cmp.Compare(slotOrder(a, begin), slotOrder(b, begin)) })
	return s
}

// roundToSlot clips an event to the epoch and rounds it to a slot's resolution.
// It returns false if no part of the event lies in the epoch.
func roundToSlot(e event.Event, begin int64) (_ event.Event, ok bool) {
	from, to := max(e.From-begin, 0), min(e.To-begin, epochUs)
	e.From, e.To = begin+from/tick*tick, begin+(to+tick-1)/tick*tick
	e.Rate = min(max(e.Rate, 0), maxBPM)
	e.Continued, e.Continues = e.Continued && e.From == begin, e.Continues && e.To == begin+epochUs
	return e, from < to && e.Kind < version2Kinds
}

// fillSlots returns the events that get a slot.
func fillSlots(all []event.Event, begin int64) []event.Event {
	slices.SortStableFunc(all, event.ByUrgency)
	var worst, joining, rest []event.Event
	var seen [event.Kinds]bool
	for _, e := range all {
		switch {
		case mayJoin(e, begin):
			joining = append(joining, e)
		case !seen[e.Kind]: // a piece may turn out too short to count, so it never stands for its kind
			worst, seen[e.Kind] = append(worst, e), true
		default:
			rest = append(rest, e)
		}
	}
	all = slices.Concat(worst, joining, rest)
	return all[:min(len(all), Slots)]
}

// mayJoin reports whether [event.Join] could join an event with one of a neighbouring epoch.
func mayJoin(e event.Event, begin int64) bool {
	bridge := second
	if isRate(e) {
		bridge = 10 * second
	}
	return e.From <= begin+bridge || e.To >= begin+epochUs-bridge
}

func isRate(e event.Event) bool { return e.Kind == event.Bradycardia || e.Kind == event.Tachycardia }

// packSlot returns the 48 bits of an event's slot.
func packSlot(e event.Event, begin int64) uint64 {
	v := uint64(e.Kind)<<44 | uint64((e.From-begin)/tick)<<27 | uint64((e.To-begin)/tick)<<12 | uint64(e.Rate)
	if e.Continued {
		v |= 1 << 43
	}
	if e.Continues {
		v |= 1 << 42
	}
	return v
}

func unpackSlot(v uint64, begin int64) event.Event {
	return event.Event{Kind: event.Kind(v >> 44), Continued: v>>43&1 != 0, Continues: v>>42&1 != 0,
		From: begin + int64(v>>27&0x7fff)*tick, To: begin + int64(v>>12&0x7fff)*tick, Rate: int(v & maxBPM)}
}

// slotOrder is the key by which slots are sorted: start, end, rate, then kind and flags.
func slotOrder(e event.Event, begin int64) uint64 {
	v := packSlot(e, begin)
	return v&(1<<42-1)<<6 | v>>42
}

// EncodeSummary writes a result of [Summarise] or [DecodeSummary]. Times are relative to their epoch.
func EncodeSummary(s *event.Summary) []byte {
	b := append(make([]byte, 0, SummarySize), byte(len(s.Events)))
	for _, e := range s.Events {
		v := packSlot(e, e.From/epochUs*epochUs)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(b, uint16(v>>32)), uint32(v))
	}
	b = append(b, make([]byte, (Slots-len(s.Events))*slotSize)...)
	for _, t := range s.Totals[:version2Kinds] {
		b = binary.BigEndian.AppendUint16(append(b, byte(t.Count)), uint16(t.Seconds))
	}
	return binary.BigEndian.AppendUint16(b, uint16(s.VentricularBeats))
}

// DecodeSummary is the inverse of [EncodeSummary] for the given epoch. It accepts one encoding of each summary.
func DecodeSummary(b []byte, epoch int64) (*event.Summary, error) {
	if len(b) != SummarySize || b[0] > Slots {
		return nil, fmt.Errorf("read events of %d bytes: %w", len(b), ErrFormat)
	}
	s, begin := &event.Summary{VentricularBeats: int(binary.BigEndian.Uint16(b[SummarySize-2:]))}, epoch*epochUs
	for kind := range version2Kinds {
		t := b[1+Slots*slotSize+3*kind:]
		s.Totals[kind] = event.Total{Count: int(t[0]), Seconds: int(binary.BigEndian.Uint16(t[1:]))}
	}
	var listed [event.Kinds]int
	for i := range int(b[0]) {
		e := unpackSlot(binary.BigEndian.Uint64(b[1+i*slotSize:])>>16, begin)
		if same, ok := roundToSlot(e, begin); !ok || same != e || i > 0 && slotOrder(e, begin) < slotOrder(s.Events[i-1], begin) {
			return nil, fmt.Errorf("read events: slot %d is out of range or out of order: %w", i, ErrFormat)
		}
		if listed[e.Kind]++; listed[e.Kind] > s.Totals[e.Kind].Count {
			return nil, fmt.Errorf("read events: more of kind %s are listed than counted: %w", e.Kind, ErrFormat)
		}
		s.Events = append(s.Events, e)
	}
	if !bytes.Equal(EncodeSummary(s), b) {
		return nil, fmt.Errorf("read events: an unused slot is not zero: %w", ErrFormat)
	}
	return s, nil
}
