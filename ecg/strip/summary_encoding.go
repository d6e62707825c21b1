package strip

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"statnet/ecg/event"
)

// A summary of scope [event.ECGWithoutAtrial] is encoded for notes of version 2, and any other for
// version 3. Only the first has an even length. Integers are big endian.
//
//	version 2   count (1)  slots (16 × 6)     totals (9 × 3)   ventricular beats (2)
//	version 3   count (1)  slots (count × 6)  totals (11 × 3)  ventricular beats (2)  supraventricular beats (2)  scope (1)
//
//	slot    kind (4 bits) continued (1) continues (1) from (15) to (15) rate (12); unused: zero
//	total   count (1) seconds (2), in the order of the kinds
//
// Stored notes depend on these numbers, so a further kind needs a further version.
const (
	// Slots is how many events other than AF and SVT the notes of an epoch list: the worst of each
	// kind, and seven more.
	Slots = 16

	version2Kinds = 9 // up to event.Artefact
	version2Size  = 1 + Slots*slotSize + version2Kinds*totalSize + 2

	version3Kinds   = 11 // up to event.SupraventricularTachycardia
	version3Slots   = 26 // Slots, maxEpisodes, and at least one for SVT
	version3MinSize = 1 + version3Kinds*totalSize + 2 + 2 + 1

	slotSize  = 6
	totalSize = 3
	tick      = int64(event.Resolution / time.Microsecond) // µs: the resolution of a slot's times
	maxBPM    = 1<<12 - 1
)

func version3Size(count byte) int { return version3MinSize + int(count)*slotSize }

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
	b := append(make([]byte, 0, version2Size), byte(len(s.Events)))
	for _, e := range s.Events {
		v := packSlot(e, e.From/epochUs*epochUs)
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(b, uint16(v>>32)), uint32(v))
	}
	if s.Scope == event.ECGWithoutAtrial {
		return appendTotals(append(b, make([]byte, (Slots-len(s.Events))*slotSize)...), s, version2Kinds)
	}
	b = appendTotals(b, s, version3Kinds)
	return append(binary.BigEndian.AppendUint16(b, uint16(s.SupraventricularBeats)), byte(s.Scope))
}

// appendTotals appends the totals of so many kinds, and the number of ventricular beats.
func appendTotals(b []byte, s *event.Summary, kinds int) []byte {
	for _, t := range s.Totals[:kinds] {
		b = binary.BigEndian.AppendUint16(append(b, byte(t.Count)), uint16(t.Seconds))
	}
	return binary.BigEndian.AppendUint16(b, uint16(s.VentricularBeats))
}

// readTotals is the inverse of appendTotals.
func readTotals(b []byte, s *event.Summary, kinds int) (rest []byte) {
	for kind := range kinds {
		s.Totals[kind], b = event.Total{Count: int(b[0]), Seconds: int(binary.BigEndian.Uint16(b[1:]))}, b[totalSize:]
	}
	s.VentricularBeats = int(binary.BigEndian.Uint16(b))
	return b[2:]
}

// DecodeSummary is the inverse of [EncodeSummary] for the given epoch. It accepts one encoding of each summary.
func DecodeSummary(b []byte, epoch int64) (*event.Summary, error) {
	s := &event.Summary{}
	switch {
	case len(b) == version2Size && b[0] <= Slots:
		readTotals(b[1+Slots*slotSize:], s, version2Kinds)
	case len(b) > 0 && len(b) == version3Size(b[0]) && b[0] <= version3Slots:
		rest := readTotals(b[1+int(b[0])*slotSize:], s, version3Kinds)
		s.SupraventricularBeats, s.Scope = int(binary.BigEndian.Uint16(rest)), event.Scope(rest[2])
		if s.Scope != event.WholeECG && s.Scope != event.IntervalsOnly {
			return nil, fmt.Errorf("read events of scope %d: %w", s.Scope, ErrFormat)
		}
	default:
		return nil, fmt.Errorf("read events of %d bytes: %w", len(b), ErrFormat)
	}
	if err := readSlots(b, s, epoch*epochUs); err != nil {
		return nil, err
	}
	if !bytes.Equal(EncodeSummary(s), b) {
		return nil, fmt.Errorf("read events: an unused slot is not zero: %w", ErrFormat)
	}
	return s, nil
}

// readSlots reads the events of an encoded summary into s, and checks them against its totals.
func readSlots(b []byte, s *event.Summary, begin int64) error {
	var listed [event.Kinds]int
	for i := range int(b[0]) {
		e := unpackSlot(binary.BigEndian.Uint64(b[1+i*slotSize:])>>16, begin)
		if same, ok := roundToSlot(e, begin); !ok || same != e || i > 0 && slotOrder(e, begin) < slotOrder(s.Events[i-1], begin) {
			return fmt.Errorf("read events: slot %d is out of range or out of order: %w", i, ErrFormat)
		}
		if listed[e.Kind]++; listed[e.Kind] > s.Totals[e.Kind].Count {
			return fmt.Errorf("read events: more of kind %s are listed than counted: %w", e.Kind, ErrFormat)
		}
		s.Events = append(s.Events, e)
	}
	if _, others := partition(s.Events, IsAtrial); len(others) > Slots {
		return fmt.Errorf("read events: %d are neither AF nor SVT, want at most %d: %w", len(others), Slots, ErrFormat)
	}
	return nil
}
