package record

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"
)

// Epochs is a set of epochs of five minutes, run-length encoded as unsigned varints: the number of
// epochs since 1970 that are not in the set, then the number that are, and so on. A run takes two to
// four bytes.
type Epochs []byte

// maxEpoch bounds the end of a run, as QUERY bounds the end of its window.
const maxEpoch = 1 << 40 / WindowGrain

// EncodeEpochs encodes spans of Unix seconds that are ascending, disjoint and on [WindowGrain].
func EncodeEpochs(spans []Span) Epochs {
	var out Epochs
	at := uint64(0)
	for _, s := range spans {
		out = binary.AppendUvarint(out, (s.From-at)/WindowGrain)
		out = binary.AppendUvarint(out, (s.To-s.From)/WindowGrain)
		at = s.To
	}
	return out
}

// Spans returns the runs in Unix seconds. It returns nil unless e is the canonical encoding of a set that
// is not empty.
func (e Epochs) Spans() (out []Span) {
	at, rest := uint64(0), []byte(e)
	for len(rest) > 0 {
		var edges [2]uint64
		for i := range edges {
			length, n := binary.Uvarint(rest)
			if n <= 0 || length > maxEpoch-at {
				return nil
			}
			leadingGap := i == 0 && out == nil // only it may be empty
			if length == 0 && !leadingGap {
				return nil
			}
			at, rest = at+length, rest[n:]
			edges[i] = at * WindowGrain
		}
		out = append(out, Span{edges[0], edges[1]})
	}
	if !bytes.Equal(EncodeEpochs(out), e) { // a varint with padding
		return nil
	}
	return out
}

// Declared yields each patient of the answer with its recorded epochs, if the answer declares any.
func (a *Answer) Declared() iter.Seq2[Pseudonym, Epochs] {
	return func(yield func(Pseudonym, Epochs) bool) {
		if len(a.Recorded) == 0 {
			return
		}
		for i, p := range a.AllPatients() {
			if !yield(p, a.Recorded[i]) {
				return
			}
		}
	}
}

// DeclaredSize returns the number of bytes of the answer's declarations.
func (a *Answer) DeclaredSize() (size int) {
	for _, epochs := range a.Recorded {
		size += len(epochs)
	}
	return size
}

// checkRecorded accepts either no declarations or a valid one for each patient.
func (a *Answer) checkRecorded() error {
	if len(a.Recorded) == 0 {
		return nil
	}
	if patients := len(a.AllPatients()); len(a.Recorded) != patients {
		return malformed("ANSWER: recorded epochs of %d patients, want %d", len(a.Recorded), patients)
	}
	if slices.ContainsFunc(a.Recorded, func(e Epochs) bool { return e.Spans() == nil }) {
		return malformed("ANSWER: recorded epochs are empty or not in their canonical encoding")
	}
	return nil
}
