package zk

import (
	"encoding/binary"
	"fmt"
)

// StateSize is the length of the shortest encoded State: a version byte, the sums, and the fields
// that link it to the next epoch. Version 2 appends the three counts of the rhythm, and version 3
// also the five sums of all intervals.
const StateSize = 1 + 8*(NumBins+11) + 4 + 8 + 2 + 20

const (
	stateVersion  = 1
	rhythmVersion = 2
	allVersion    = 3
)

// sums lists the additive fields in the order of their encoding.
func (s *State) sums() [11]*uint64 {
	return [11]*uint64{&s.N, &s.M, &s.NN50, &s.NIRR, &s.OBS, &s.REJ, &s.S1, &s.S2, &s.D2, &s.H1, &s.H2}
}

// appendix lists the fields that a version appends.
func (s *State) appendix(version byte) (fields []*uint64) {
	if version >= rhythmVersion {
		fields = append(fields, &s.Analysable, &s.Irregular, &s.Pauses)
	}
	if version >= allVersion {
		all := s.All.fields()
		fields = append(fields, all[:]...)
	}
	return fields
}

// version returns the oldest version that can hold the state.
func (s *State) version() byte {
	switch {
	case s.All != Moments{}:
		return allVersion
	case s.Analysable != 0 || s.Pauses != 0:
		return rhythmVersion
	}
	return stateVersion
}

// Marshal encodes the state in the oldest version that can hold it. The result is secret, because
// Rho opens the commitment.
func (s State) Marshal() []byte {
	appendix := s.appendix(s.version())
	b := append(make([]byte, 0, StateSize+8*len(appendix)), s.version())
	for _, n := range s.Bins {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	for _, v := range s.sums() {
		b = binary.BigEndian.AppendUint64(b, *v)
	}
	b = binary.BigEndian.AppendUint32(b, s.Epoch)
	b = binary.BigEndian.AppendUint64(b, s.LastTS)
	b = binary.BigEndian.AppendUint16(b, s.LastRR)
	b = append(b, s.Rho[:]...)
	for _, v := range appendix {
		b = binary.BigEndian.AppendUint64(b, *v)
	}
	return b
}

// ParseState decodes the output of [State.Marshal]. It returns [ErrEncoding]
// for any other length or version, and for a state that no sequence of epochs
// can produce, so that a gateway does not commit to corrupted data.
//
// It does not check the state against a commitment; compare [State.Commit] for
// that.
func ParseState(b []byte) (State, error) {
	if len(b) == 0 || b[0] < stateVersion || b[0] > allVersion {
		return State{}, fmt.Errorf("state of %d bytes has no known version: %w", len(b), ErrEncoding)
	}
	var s State
	version, appendix := b[0], s.appendix(b[0])
	if want := StateSize + 8*len(appendix); len(b) != want {
		return State{}, fmt.Errorf("state of version %d has %d bytes, want %d: %w", version, len(b), want, ErrEncoding)
	}
	b = b[1:]
	for k := range s.Bins {
		s.Bins[k], b = binary.BigEndian.Uint64(b), b[8:]
	}
	for _, v := range s.sums() {
		*v, b = binary.BigEndian.Uint64(b), b[8:]
	}
	s.Epoch = binary.BigEndian.Uint32(b)
	s.LastTS = binary.BigEndian.Uint64(b[4:])
	s.LastRR = binary.BigEndian.Uint16(b[12:])
	copy(s.Rho[:], b[14:])
	b = b[14+len(s.Rho):]
	for _, v := range appendix {
		*v, b = binary.BigEndian.Uint64(b), b[8:]
	}
	if version != s.version() || !s.possible() || !s.allPossible() {
		return State{}, fmt.Errorf("state contradicts itself: %w", ErrEncoding)
	}
	return s, nil
}

// allPossible reports whether the sums of all intervals can belong to the other sums.
func (s *State) allPossible() bool {
	all := s.All
	counted := all.N <= uint64(s.Epoch)*(MaxBeats+MaxRejected) && all.N <= s.N+s.REJ && all.M <= all.N
	inRange := all.S1 >= MinRR*all.N && all.S1 <= MaxRR*all.N && all.S2 <= MaxRR*all.S1
	return counted && inRange && all.D2 <= maxDiff*maxDiff*all.M
}

// possible reports whether some sequence of epochs can lead to the sums.
func (s *State) possible() bool {
	var beats uint64
	for _, n := range s.Bins {
		if n > s.N {
			return false // also keeps the sum below from wrapping
		}
		beats += n
	}
	limit := uint64(s.Epoch) * MaxBeats
	rrOK := s.LastRR >= MinRR && s.LastRR <= MaxRR
	return s.Epoch <= maxEpoch && s.LastTS < maxFirstGap && beats == s.N && s.N <= limit &&
		rrOK == (s.N > 0) && (rrOK || s.LastRR == 0) && s.M <= s.N && s.NN50 <= s.M && s.NIRR <= s.M &&
		s.Irregular <= s.Analysable && s.Analysable <= uint64(s.Epoch) && s.Pauses <= s.REJ
}
