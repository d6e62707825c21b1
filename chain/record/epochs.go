package record

import (
	"bytes"
	"encoding/binary"
)

// Epochs is a set of epochs of five minutes, run-length encoded as unsigned varints: the number of
// epochs since 1970 that are not in the set, then the number that are, and so on. A run takes two to
// four bytes.
type Epochs []byte

// maxEpoch bounds the end of a run, as QUERY bounds the end of its window.
const maxEpoch = 1 << 40 / WindowGrain

// EncodeEpochs encodes spans of Unix seconds that are ascending, apart and on [WindowGrain].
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

// Spans returns the runs in Unix seconds. It returns nil unless e is the one encoding of a set that
// is not empty.
func (e Epochs) Spans() (out []Span) {
	at, rest := uint64(0), []byte(e)
	for len(rest) > 0 {
		var edges [2]uint64
		for i := range edges {
			length, n := binary.Uvarint(rest)
			if n <= 0 || length > maxEpoch-at || length == 0 && (i == 1 || out != nil) {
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
